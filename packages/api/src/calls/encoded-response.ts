import { joinParts } from '@quorate/grpc/parts';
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

  /** The encoded response in parts. Do not modify the parts, because other responses may share them. */
  parts(): Uint8Array[] {
    const header = ResponseHeader.encode(this.header, new BinaryWriter().uint32(headerTag).fork()).join();
    return [header.finish(), ...this.#fields];
  }

  /** Copies the encoded response into a buffer of its own. */
  join(): Uint8Array {
    // Not a Buffer, because an embedded client hands views of these bytes to the application as keys and values.
    return new Uint8Array(joinParts(this.parts()).buffer);
  }
}
