// `@quorate/protocol/runtime`: what lets the library run in bundlers, test runners and package managers. It needs Node.js.
export { recognizeAcrossCopies } from './across-copies.ts';
export { type Space, toSpace } from './disk-space.ts';
export { openFile } from './open-file.ts';
export { importOnce } from './import-once.ts';
export { startWorker } from './start-worker.ts';
