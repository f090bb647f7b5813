import { decodeStrictly, isPlainText } from '@quorate/text/printable';

/** A field as far as it can be read without a schema. */
export type Field = {
  readonly number: number;
  readonly type: 'varint' | '64-bit' | '32-bit' | 'text' | 'message' | 'bytes';
  readonly value: bigint | string | Uint8Array | readonly Field[];
};

const maxDepth = 32;

/** Reads a protobuf message. Returns null if the bytes are none. An empty message has no fields. */
export function parseMessage(bytes: Uint8Array, depth = 0): readonly Field[] | null {
  const reader = new FieldReader(bytes);
  const fields: Field[] = [];
  while (!reader.isAtEnd) {
    const tag = reader.varint();
    const field = tag === null ? null : reader.field(Number(tag >> 3n), Number(tag & 7n), depth);
    if (field === null) return null;
    fields.push(field);
  }
  return fields;
}

class FieldReader {
  readonly #bytes: Uint8Array;
  #place = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#place === this.#bytes.length;
  }

  /** Returns null if the bytes end before. */
  varint(): bigint | null {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#bytes[this.#place];
      if (byte === undefined) return null;
      this.#place += 1;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value < 1n << 64n ? value : null;
    }
    return null;
  }

  field(number: number, wireType: number, depth: number): Field | null {
    if (number === 0 || number >= 2 ** 29) return null;
    switch (wireType) {
      case 0: {
        const value = this.varint();
        return value === null ? null : { number, type: 'varint', value };
      }
      case 1:
        return this.#fixed(number, 8);
      case 2: {
        const length = this.varint();
        const content = length === null ? null : this.#take(Number(length));
        return content === null ? null : { number, ...meaningOf(content, depth) };
      }
      case 5:
        return this.#fixed(number, 4);
      default:
        return null; // Groups are out of use.
    }
  }

  #fixed(number: number, length: 4 | 8): Field | null {
    const content = this.#take(length);
    if (content === null) return null;
    const value = content.reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
    return { number, type: length === 8 ? '64-bit' : '32-bit', value };
  }

  #take(length: number): Uint8Array | null {
    if (length > this.#bytes.length - this.#place) return null;
    this.#place += length;
    return this.#bytes.subarray(this.#place - length, this.#place);
  }
}

/** Text, messages and other bytes look the same, so this is a guess. */
function meaningOf(content: Uint8Array, depth: number): Pick<Field, 'type' | 'value'> {
  if (isPlainText(content)) return { type: 'text', value: decodeStrictly(content) ?? '' };
  const message = depth < maxDepth ? parseMessage(content, depth + 1) : null;
  return message === null ? { type: 'bytes', value: content } : { type: 'message', value: message };
}

/** An object of Kubernetes, which stores them as protobuf after a mark. */
export type KubernetesObject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly fields: readonly Field[];
};

const mark = [0x6b, 0x38, 0x73, 0x00]; // k8s and a zero byte

/** Returns null if the value is no object of Kubernetes. */
export function parseKubernetes(value: Uint8Array): KubernetesObject | null {
  if (!mark.every((byte, index) => value[index] === byte)) return null;
  const envelope = parseMessage(value.subarray(mark.length));
  const type = messageIn(envelope, 1);
  const fields = messageIn(envelope, 2);
  const metadata = messageIn(fields, 1);
  if (type === null || fields === null) return null;
  return {
    apiVersion: textIn(type, 1),
    kind: textIn(type, 2),
    namespace: textIn(metadata, 3),
    name: textIn(metadata, 1),
    fields,
  };
}

function messageIn(fields: readonly Field[] | null, number: number): readonly Field[] | null {
  const found = fields?.find((field) => field.number === number && field.type === 'message');
  return found === undefined ? null : (found.value as readonly Field[]);
}

function textIn(fields: readonly Field[] | null, number: number): string {
  const found = fields?.find((field) => field.number === number && field.type === 'text');
  return found === undefined ? '' : (found.value as string);
}
