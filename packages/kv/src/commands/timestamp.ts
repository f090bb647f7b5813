import { BinaryReader, BinaryWriter } from '@quorate/protocol';

/** The cluster version from which the leader logs timestamps. */
export const timestampsVersion = 6;

/** The fields `timestamp_ms`, `clock_step_ms` and `is_first_timestamp` of a command. */
export type Timestamp = { readonly wallMs: number; readonly stepMs: number; readonly isFirst: boolean };

const timestampTag = 25 << 3;
const stepTag = 26 << 3;
const firstTag = 27 << 3;

/** A copy of an encoded command with a timestamp. Protobuf allows fields to be added at the end. */
export function withTimestamp(data: Uint8Array, { wallMs, stepMs, isFirst }: Timestamp): Uint8Array {
  const writer = new BinaryWriter().uint32(timestampTag).uint64(wallMs);
  if (stepMs !== 0) writer.uint32(stepTag).int64(stepMs);
  if (isFirst) writer.uint32(firstTag).bool(true);
  // Concatenate by hand: a BinaryWriter would double its buffer to append a few bytes to a large command.
  const fields = writer.finish();
  const stamped = new Uint8Array(data.length + fields.length);
  stamped.set(data);
  stamped.set(fields, data.length);
  return stamped;
}

/** The timestamp of an encoded command, if it has one. The body is not decoded. */
export function timestampIn(data: Uint8Array | null): Timestamp | null {
  if (data === null) return null;
  const found = { wallMs: -1, stepMs: 0, isFirst: false };
  for (const reader = new BinaryReader(data); reader.pos < data.length; ) {
    const tag = reader.uint32();
    if (tag === timestampTag) found.wallMs = reader.uint64Number();
    else if (tag === stepTag) found.stepMs = reader.int64Number();
    else if (tag === firstTag) found.isFirst = reader.bool();
    else reader.skip(tag);
  }
  return found.wallMs < 0 ? null : found;
}
