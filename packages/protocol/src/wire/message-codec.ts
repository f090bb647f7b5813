import type { BinaryReader } from './binary-reader.ts';
import type { BinaryWriter } from './binary-writer.ts';

/** What is generated for every message type, under the type's name. */
export type MessageCodec<Message> = {
  /** Returns the writer, whose `finish` has the bytes. Throws a WireError for a number that its field cannot hold. */
  encode(message: Message, writer?: BinaryWriter): BinaryWriter;
  /** Byte fields of the result are views of the input. Throws a WireError if the input is malformed. */
  decode(input: BinaryReader | Uint8Array, length?: number): Message;
  /** A message with these fields; all others are empty. */
  create(this: void, base?: PartialMessage<Message>): Message;
};

/** A message of which any field may be missing, also within the messages that it holds. Ids may be numbers or text. */
export type PartialMessage<Value> = Value extends bigint
  ? bigint | number | string
  : Value extends Uint8Array
    ? Value
    : Value extends readonly (infer Item)[]
      ? PartialMessage<Item>[]
      : Value extends { readonly $case: string }
        ? PartialFields<Omit<Value, '$case'>> & Pick<Value, '$case'>
        : Value extends object
          ? PartialFields<Value>
          : Value;

type PartialFields<Value> = { readonly [Key in keyof Value]?: PartialMessage<Value[Key]> | undefined };

/** Completes a value if there is one. Callers without types also write null for an absent field. */
export function ifPresent<Given, Value>(
  given: Given | null | undefined,
  complete: (given: Given) => Value,
): Value | undefined {
  return given === undefined || given === null ? undefined : complete(given);
}

/** Completes the case of a oneof. `completions` has the cases whose values need it. */
export function createCase<Oneof extends { readonly $case: string }>(
  given: { readonly $case: string } | null | undefined,
  completions: Readonly<Record<string, (given: never) => unknown>>,
): Oneof | undefined {
  if (given === undefined || given === null) return undefined;
  const { $case } = given;
  const value = (given as Readonly<Record<string, unknown>>)[$case];
  if (value === undefined || value === null) return undefined;
  const complete = completions[$case];
  return { $case, [$case]: complete === undefined ? value : complete(value as never) } as unknown as Oneof;
}

/** An absent field of bytes. */
export const noBytes = new Uint8Array(0);
