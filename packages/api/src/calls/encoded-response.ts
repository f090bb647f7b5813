import { BinaryWriter, ResponseHeader } from '@quorate/protocol';

/** The header is field 1 of every response. */
const headerTag = 10;

/** A response whose fields after the header are encoded already. The pipeline may still add to the header. */
export class EncodedResponse {
  readonly header: ResponseHeader;
  readonly #fields: readonly Uint8Array[];

  constructor(header: ResponseHeader, fields: readonly Uint8Array[]) {
    this.header = header;
    this.#fields = fields;
  }

  /** The encoded response in parts, which may be shared with other responses. Do not change them. */
  parts(): Uint8Array[] {
    const header = ResponseHeader.encode(this.header, new BinaryWriter().uint32(headerTag).fork()).join();
    return [header.finish(), ...this.#fields];
  }

  /** The encoded response in memory of its own. */
  join(): Uint8Array {
    const parts = this.parts();
    // No Buffer, because an embedded client passes views of it on as keys and values.
    const joined = new Uint8Array(Buffer.allocUnsafeSlow(lengthOf(parts)).buffer);
    let at = 0;
    for (const part of parts) {
      joined.set(part, at);
      at += part.length;
    }
    return joined;
  }
}

export function lengthOf(parts: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const part of parts) bytes += part.length;
  return bytes;
}
