import { carryAdvice, type Wording } from './advice.ts';

/** A value is malformed. The parser of a value type throws this error, and the caller adds the source. */
export class MalformedValue extends Error {
  override readonly name = 'MalformedValue';

  constructor(message: Wording) {
    super(String(message));
    carryAdvice(this, message);
  }
}
