// For Quorate's own packages. It promises nothing.
export type { EngineFile, EngineFiles } from './engine/segments/engine-files.ts';
export { SegmentEngine } from './engine/segments/segment-engine.ts';
