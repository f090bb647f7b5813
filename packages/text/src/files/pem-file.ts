import { decodeTextFile } from './text-file.ts';

/** A certificate, a key or a revocation list of a PEM file. */
export type PemBlock = {
  /** The words after BEGIN, such as `CERTIFICATE`. */
  readonly label: string;
  /** The number of the line of BEGIN in the file. */
  readonly line: number;
  /** The block in the strict form of RFC 7468. */
  readonly text: string;
};

/** A PEM file is damaged. The message has nothing of a block's content. */
export class PemError extends Error {
  override readonly name = 'PemError';
}

/**
 * The blocks of a PEM file. OpenSSL skips a block, or all that follow, without an error if it finds a byte order mark, a
 * missing line end or an indentation. So it must get only the text of these blocks, never the file.
 *
 * Text between the blocks is ignored, and so is a block that is commented out. Throws a PemError if a block is
 * incomplete, as it is while somebody writes the file.
 */
export function pemBlocks(content: Uint8Array | string): readonly PemBlock[] {
  const text = decodeTextFile(typeof content === 'string' ? new TextEncoder().encode(content) : content, {
    refuse: (problem) => new PemError(`it ${problem}`),
    allowsInvalidBytes: true,
  });
  // These are the dashes of a block in another encoding, read as UTF-16. That block must not pass for a comment.
  if (/[\u2d00\u2d2d]{2}/.test(text)) throw new PemError('it mixes encodings; save the whole file as UTF-8');
  const blocks: PemBlock[] = [];
  let open: { label: string; line: number; body: string[] } | null = null;
  for (const { part, line, textBefore } of partsOf(text)) {
    const [, boundary, label = ''] = /^-----(BEGIN|END) (.*)-----$/.exec(part) ?? [];
    if (open === null) {
      if (boundary === undefined) continue;
      if (boundary === 'END') throw new PemError(`END ${label} in line ${line} has no BEGIN line`);
      if (textBefore !== '') throw new PemError(`BEGIN ${label} in line ${line} must begin its line`);
      open = { label, line, body: [] };
    } else if (boundary === undefined) {
      open.body.push(part);
    } else if (boundary === 'END' && label === open.label) {
      blocks.push({ label, line: open.line, text: strictForm(label, open.body) });
      open = null;
    } else {
      break;
    }
  }
  if (open !== null) throw new PemError(`BEGIN ${open.label} in line ${open.line} has no END line`);
  return blocks;
}

/** The blocks that OpenSSL reads as certificates. */
export function certificateBlocks(blocks: readonly PemBlock[]): readonly PemBlock[] {
  return blocks.filter(({ label }) => /^(?:TRUSTED |X509 )?CERTIFICATE$/.test(label));
}

/** A PEM file with these blocks and nothing else. */
export function pemText(blocks: readonly PemBlock[]): string {
  return blocks.map(({ text }) => text).join('');
}

type Part = { readonly part: string; readonly line: number; readonly textBefore: string };

/** Splits text into the boundaries of blocks and the other text of each line. Leaves out what is commented out. */
function* partsOf(text: string): Generator<Part> {
  let isCommentedOut = false;
  for (const [index, line] of text.split('\n').entries()) {
    let textBefore = '';
    // A byte order mark is where another file began.
    for (const piece of line.split(/(-----(?:BEGIN|END) [A-Z\d #]{1,64}-----|\ufeff)/)) {
      const part = piece.trim();
      if (part.startsWith('-----BEGIN ')) isCommentedOut = /^[#;/]+$/.test(textBefore);
      if (part !== '' && !isCommentedOut) yield { part, line: index + 1, textBefore };
      textBefore = part.startsWith('-----') ? '' : part;
    }
  }
}

function strictForm(label: string, body: readonly string[]): string {
  // An encrypted key of the older format has headers.
  const headers = body.filter((line) => line.includes(':'));
  const base64 = body.filter((line) => !line.includes(':')).join('');
  const lines = base64.replaceAll(/\s/g, '').match(/.{1,64}/g) ?? [];
  const content = headers.length === 0 ? lines : [...headers, '', ...lines];
  return [`-----BEGIN ${label}-----`, ...content, `-----END ${label}-----`, ''].join('\n');
}
