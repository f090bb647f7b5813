import { callNames } from '../diagnostics/traced-methods.ts';

/** The names of the spans, for the list of the public surface. */
export async function surfaceLines(): Promise<string[]> {
  // The client declares its calls when it is loaded.
  await import('../quorate-client.ts');
  return [...callNames].map((name) => `span quorate ${name}`);
}
