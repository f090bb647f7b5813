import { Buffer } from 'node:buffer';
import { printable } from '@quorate/text/printable';

/** Emits a process warning that quotes an error of the program. Node.js prints it, so control characters are escaped. */
export function warnEscaped(text: string): void {
  process.emitWarning(printable(Buffer.from(text)));
}
