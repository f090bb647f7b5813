/** A value is malformed. The parser of a value type throws this error, and the caller adds the source. */
export class MalformedValue extends Error {
  override readonly name = 'MalformedValue';
}
