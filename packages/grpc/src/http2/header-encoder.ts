import { fieldBytes, staticTable, tableMaxBytes } from './hpack-tables.ts';

/** Names and values in turn, those that begin with a colon first. Names are in small letters, all is latin1. */
export type FieldList = readonly string[];

/** Names whose values seldom come again. They would drive the others out of the table. */
const changingNames: ReadonlySet<string> = new Set(['grpc-timeout', 'content-length', 'etag']);

/** The fields of one name that are in a table. */
type Named = {
  /** Where a field with this name is, whatever its value. */
  readonly place: number;
  readonly places: Map<string, number>;
};

/**
 * Makes blocks that the peer's HPACK decoder reads (RFC 7541). Every block must be sent, and in order.
 *
 * What is sent for the first time goes into the table, and from then on costs a look-up here and a byte on the wire.
 * Nothing is ever driven out: who sends the same few fields over and over needs no more. When the table is full, other
 * fields are sent as they are.
 */
export class HeaderEncoder {
  /** What this connection has added to the table; indexes count from 1 in the order in which fields came. */
  #added = new Map<string, Named>();
  #addedCount = 0;
  #freeBytes = tableMaxBytes;
  #tableBytes = tableMaxBytes;
  /** The peer must be told, at the beginning of the next block, that the table has a new size. */
  #isResized = false;

  /** The peer allows a table of this size. A smaller one begins empty; a larger one than at first is not used. */
  resize(allowedBytes: number): void {
    if (allowedBytes >= this.#tableBytes) return;
    this.#tableBytes = allowedBytes;
    this.#freeBytes = allowedBytes;
    this.#added = new Map();
    this.#addedCount = 0;
    this.#isResized = true;
  }

  /** What the block of a list takes at most. */
  boundBytes(fields: FieldList): number {
    // A string has up to four bytes of length before it, and a block up to two sizes of the table, of three bytes each.
    let bytes = 8;
    for (const text of fields) bytes += text.length + 5;
    return bytes;
  }

  /** Writes the block of a list, where there must be `boundBytes` of room. Returns where it ends. */
  encode(fields: FieldList, into: Buffer, start: number): number {
    let at = start;
    if (this.#isResized) {
      this.#isResized = false;
      // By way of zero, which empties the table at the other end, too.
      into[at] = 0x20;
      at = writeInteger(into, at + 1, 0x20, 5, this.#tableBytes);
    }
    for (let each = 0; each < fields.length; each += 2) {
      at = this.#encodeField(fields[each] as string, fields[each + 1] as string, into, at);
    }
    return at;
  }

  #encodeField(name: string, value: string, into: Buffer, at: number): number {
    const added = this.#added.get(name);
    const addedPlace = added?.places.get(value);
    if (addedPlace !== undefined) return writeInteger(into, at, 0x80, 7, this.#indexOf(addedPlace));
    const fixed = staticFields().get(name);
    const fixedPlace = fixed?.places.get(value);
    if (fixedPlace !== undefined) return writeInteger(into, at, 0x80, 7, fixedPlace);
    const nameIndex = fixed?.place ?? (added === undefined ? 0 : this.#indexOf(added.place));
    const isKept = this.#mayAdd(name, value);
    let end = isKept ? writeInteger(into, at, 0x40, 6, nameIndex) : writeInteger(into, at, 0, 4, nameIndex);
    if (nameIndex === 0) end = writeString(into, end, name);
    if (isKept) this.#add(name, value);
    return writeString(into, end, value);
  }

  #mayAdd(name: string, value: string): boolean {
    // The first of them is there for its name.
    if (changingNames.has(name) && this.#added.has(name)) return false;
    return fieldBytes(name, value) <= this.#freeBytes;
  }

  #add(name: string, value: string): void {
    this.#freeBytes -= fieldBytes(name, value);
    this.#addedCount += 1;
    remember(this.#added, name, value, this.#addedCount);
  }

  /** The newest field of the dynamic table has the first index behind the static one. */
  #indexOf(place: number): number {
    return staticTable.length + 1 + this.#addedCount - place;
  }
}

let madeStaticFields: ReadonlyMap<string, Named> | null = null;

function staticFields(): ReadonlyMap<string, Named> {
  if (madeStaticFields === null) {
    const fields = new Map<string, Named>();
    for (const [index, [name, value]] of staticTable.entries()) remember(fields, name, value, index + 1);
    madeStaticFields = fields;
  }
  return madeStaticFields;
}

function remember(fields: Map<string, Named>, name: string, value: string, place: number): void {
  let named = fields.get(name);
  if (named === undefined) {
    named = { place, places: new Map() };
    fields.set(name, named);
  }
  named.places.set(value, place);
}

/** Writes an integer whose first byte has other bits, `kind`, before it (RFC 7541, section 5.1). */
function writeInteger(into: Buffer, at: number, kind: number, prefixBits: number, value: number): number {
  const prefixMax = (1 << prefixBits) - 1;
  if (value < prefixMax) {
    into[at] = kind | value;
    return at + 1;
  }
  into[at] = kind | prefixMax;
  let end = at + 1;
  let rest = value - prefixMax;
  for (; rest >= 0x80; rest >>>= 7) {
    into[end] = (rest & 0x7f) | 0x80;
    end += 1;
  }
  into[end] = rest;
  return end + 1;
}

function writeString(into: Buffer, at: number, text: string): number {
  const start = writeInteger(into, at, 0, 7, text.length);
  return start + into.write(text, start, 'latin1');
}
