import { isError } from '@quorate/protocol/realms';
import { CertificateError } from './certificate-error.ts';
import { derTags, type DerValue, derValues } from './der-values.ts';

const { integer, utcTime, generalizedTime, sequence } = derTags;

/**
 * The serial numbers of the certificates in revocation lists. The content is one list in DER, or one or more in PEM. Who
 * has signed a list, and until when it is valid, is not checked. Throws a CertificateError if it is no such list.
 */
export function revokedSerialNumbers(content: Uint8Array): ReadonlySet<bigint> {
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
  // The last list may be incomplete. So do not look for its end.
  const blocks = bytes.toString('latin1').matchAll(/-----BEGIN X509 CRL-----([^-]*)/g);
  const lists = [...blocks].map(([, body = '']) => Buffer.from(body, 'base64'));
  const numbers = new Set<bigint>();
  try {
    for (const list of lists.length === 0 ? [bytes] : lists) {
      for (const entry of entriesOf(list)) numbers.add(serialNumberOf(entry));
    }
  } catch (cause) {
    if (!isError(cause) || cause.name !== 'RangeError') throw cause;
    throw new CertificateError(cause.message, { cause });
  }
  return numbers;
}

/**
 * The entries of a list, as section 5.1 of RFC 5280 defines it. Lists can have hundreds of thousands of them, for which
 * a general parser needs too much time and memory. Throws a RangeError.
 */
function entriesOf(bytes: Buffer): readonly DerValue[] {
  const [list, ...others] = derValues(bytes);
  if (others.length > 0) throw new RangeError('more bytes follow its end');
  const [content] = derValues(contentOf(list, sequence));
  const fields = derValues(contentOf(content, sequence));
  // The version is optional, and so is the time of the next list.
  const [signature, issuer, thisUpdate, ...rest] = fields[0]?.tag === integer ? fields.slice(1) : fields;
  contentOf(signature, sequence);
  contentOf(issuer, sequence);
  contentOf(thisUpdate, utcTime, generalizedTime);
  const entries = rest.find(({ tag }) => tag !== utcTime && tag !== generalizedTime);
  return entries?.tag === sequence ? derValues(entries.content) : [];
}

/** The serial number is the first field of an entry. Some CAs use negative ones. */
function serialNumberOf(entry: DerValue): bigint {
  const number = contentOf(derValues(contentOf(entry, sequence))[0], integer);
  return BigInt.asIntN(number.length * 8, BigInt(`0x${number.toString('hex')}`));
}

function contentOf(value: DerValue | undefined, ...tags: readonly number[]): Buffer {
  if (value !== undefined && tags.includes(value.tag) && value.content.length > 0) return value.content;
  throw new RangeError('it has other fields');
}
