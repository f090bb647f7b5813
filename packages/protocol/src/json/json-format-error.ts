/** The error of a text that is not JSON or does not fit the message type, with the location and the reason. */
export class JsonFormatError extends Error {
  override readonly name = 'JsonFormatError';
}
