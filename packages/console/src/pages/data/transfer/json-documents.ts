/** A JSON value of a file, and the number of the line in which it begins. */
export type JsonDocument = { readonly value: unknown; readonly line: number };

/**
 * The JSON values that follow each other in a text: one in each line, or indented over many as jq prints them. Throws an
 * error that names the line of a value that is not JSON.
 */
export function* jsonDocuments(text: string): Generator<JsonDocument> {
  let line = 1;
  let start = 0;
  while (start < text.length) {
    const isSpace = /\s/.test(text.charAt(start));
    const part = text.slice(start, isSpace ? start + 1 : endOfValue(text, start));
    if (!isSpace) yield { value: parse(part, line), line };
    line += part.split('\n').length - 1;
    start += part.length;
  }
}

/** The index after the bracket that closes the value, or the end of the line if it has no brackets. */
function endOfValue(text: string, start: number): number {
  let depth = 0;
  let isInString = false;
  for (let index = start; index < text.length; index += 1) {
    const character = text[index];
    if (character === '\n' && (depth === 0 || isInString)) return index;
    if (character === '"') isInString = !isInString;
    else if (isInString) index += character === '\\' ? 1 : 0;
    else if (character === '{' || character === '[') depth += 1;
    else if (character === '}' || character === ']') {
      depth -= 1;
      if (depth <= 0) return index + 1;
    }
  }
  return text.length;
}

function parse(text: string, line: number): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`line ${line} is not JSON: ${(error as Error).message}`, { cause: error });
  }
}
