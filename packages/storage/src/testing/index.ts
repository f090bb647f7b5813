export { type DiskFault, type DiskOperation, MemoryDisk } from './memory-disk.ts';
export { MemoryFileSystem } from './memory-file-system.ts';
export { Misread, shiftedBy, zerosFrom } from './misread.ts';
