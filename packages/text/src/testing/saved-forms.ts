const mark = '\ufeff';
const utf8 = (text: string): Buffer => Buffer.from(text);
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

/** The ways in which editors save a text whose lines end with `\n`, by their names. */
export function savedForms(text: string): ReadonlyMap<string, Buffer> {
  const windows = text.replaceAll('\n', '\r\n');
  return new Map([
    ['unchanged', utf8(text)],
    ['byte order mark', utf8(mark + text)],
    ['byte order marks of concatenated files', utf8(mark + mark + text.replaceAll('\n', `\n${mark}`))],
    ['CRLF', utf8(windows)],
    ['CR', utf8(text.replaceAll('\n', '\r'))],
    ['no last line end', utf8(text.trimEnd())],
    ['empty last line', utf8(`${windows}\r\n`)],
    ['UTF-16LE', utf16(mark + windows)],
    ['UTF-16BE', utf16(mark + windows).swap16()],
  ]);
}
