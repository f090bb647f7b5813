import { setMaxListeners } from 'node:events';

/**
 * Returns a controller that is aborted as soon as any source is. Abort the controller after use, which removes its
 * listeners. `AbortSignal.any` of Node.js 22 leaks memory for as long as one of the sources lives.
 */
export function followSignals(...sources: readonly (AbortSignal | undefined)[]): AbortController {
  const controller = new AbortController();
  for (const source of sources) {
    if (source?.aborted === true) controller.abort(source.reason);
    if (source === undefined || controller.signal.aborted) continue;
    const abort = (): void => controller.abort(source.reason);
    // Many calls may follow one source at a time.
    setMaxListeners(0, source);
    source.addEventListener('abort', abort);
    controller.signal.addEventListener('abort', () => source.removeEventListener('abort', abort));
  }
  return controller;
}
