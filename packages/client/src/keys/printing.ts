import { Buffer, isUtf8 } from 'node:buffer';
import type { InspectContext } from 'node:util';
import { decodeText } from '../bytes.ts';

/** Returns bytes as text if they are UTF-8, and otherwise as base64, so that nothing is lost. */
export function toPrintable(bytes: Uint8Array): string | { readonly base64: string } {
  return isUtf8(bytes) ? decodeText(bytes) : { base64: Buffer.from(bytes).toString('base64') };
}

/**
 * Makes `console.log` show `name` and the result of `fieldsOf` for an object, or for every instance of a prototype. The
 * hook is not enumerable, so deep comparisons ignore it.
 */
export function printAs<Instance extends object>(
  target: Instance,
  name: string,
  fieldsOf: (instance: Instance) => object,
): void {
  Object.defineProperty(target, Symbol.for('nodejs.util.inspect.custom'), {
    configurable: true,
    writable: true,
    value(
      this: Instance,
      depth: number | null,
      options: InspectContext,
      inspect: (value: unknown, options: object) => string,
    ): string {
      if (depth !== null && depth < 0) return options.stylize(`[${name}]`, 'special');
      return `${name} ${inspect(fieldsOf(this), { ...options, depth })}`;
    },
  });
}
