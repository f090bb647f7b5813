import { isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { advice, flag, MalformedValue } from '@quorate/text';
import { isError } from '@quorate/protocol/realms';

/** How to reach an S3 bucket. A folder needs none of it. */
export interface BucketOptions {
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  readonly addressing?: 'path' | 'host' | undefined;
  readonly caFile?: string | undefined;
  readonly credentialsFile?: string | undefined;
  /** Its `AWS_` variables supply what is not given here. Default: none. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined;
}

export type BucketLocation =
  | { readonly kind: 'folder'; readonly url: string; readonly path: string }
  /** `prefix` is empty or ends with `/`. */
  | { readonly kind: 's3'; readonly url: string; readonly bucket: string; readonly prefix: string };

/** Throws `MalformedValue`. No message quotes a URL, because somebody may have put keys into it. */
export function parseBucketUrl(text: string, isWindows = process.platform === 'win32'): BucketLocation {
  const url = text.trim();
  if (/^file:\//i.test(url)) return parseFolderUrl(url, isWindows);
  if (/^s3:\/\//i.test(url)) return parseS3Url(url.slice('s3://'.length));
  if (isAbsolute(url)) throw new MalformedValue(`is a path, not a URL; write ${pathToFileURL(url).href}`);
  if (/^https?:/i.test(url)) {
    throw new MalformedValue(
      advice`is the URL of a server; write s3://BUCKET/PREFIX, and give the server with ${flag('backup-s3-endpoint')}`,
    );
  }
  throw new MalformedValue('is neither file:///FOLDER nor s3://BUCKET/PREFIX');
}

function parseFolderUrl(url: string, isWindows: boolean): BucketLocation {
  if (/[?#]/.test(url)) throw new MalformedValue('has ? or #; in the name of a folder write %3F or %23');
  try {
    const path = fileURLToPath(url, { windows: isWindows });
    return { kind: 'folder', url: url.replace(/(?<=[^/:])\/$/, ''), path };
  } catch (error) {
    const name = isError(error) ? error.name : null;
    if (name === 'URIError') throw new MalformedValue('has a stray %; in the name of a folder write %25');
    if (name !== 'TypeError') throw error;
    const example = isWindows ? 'file:///C:/backups' : 'file:///var/backups, with three slashes';
    throw new MalformedValue(`has no absolute path; write it like ${example}`);
  }
}

/** The prefix is taken as it is written, without percent-decoding, as AWS's tools take it. */
function parseS3Url(rest: string): BucketLocation {
  const [bucket = '', ...path] = rest.split('/');
  if (rest.includes('?') || /[:@]/.test(bucket)) {
    throw new MalformedValue(
      advice`has keys, a port or parameters; write s3://BUCKET/PREFIX, and use ${flag('backup-credentials-file')}, ${flag('backup-s3-endpoint')} and ${flag('backup-s3-region')}`,
    );
  }
  if (!/^[a-z0-9][\w.-]{0,254}$/i.test(bucket)) {
    throw new MalformedValue('has no valid name of a bucket; write s3://BUCKET/PREFIX');
  }
  const parts = path.filter((part) => part !== '');
  if (parts.some((part) => part === '.' || part === '..')) {
    throw new MalformedValue('has . or .. in its prefix; write the prefix without them');
  }
  const prefix = parts.map((part) => `${part}/`).join('');
  return { kind: 's3', url: ['s3:/', bucket, ...parts].join('/'), bucket, prefix };
}

/** The URL of an S3 server. It is HTTPS unless it says otherwise. Throws `MalformedValue`. */
export function parseS3Endpoint(text: string): URL {
  const url = URL.parse(text.includes('://') ? text : `https://${text.trim()}`);
  if (url === null || (url.protocol !== 'https:' && url.protocol !== 'http:')) {
    throw new MalformedValue('is not the URL of a server; write it like https://s3.example.com:9000');
  }
  if (url.username !== '' || url.password !== '' || url.search !== '' || url.hash !== '') {
    throw new MalformedValue(
      advice`has keys or parameters; give only the server, and the keys with ${flag('backup-credentials-file')}`,
    );
  }
  return url;
}

/** Throws `MalformedValue`. */
export function parseS3Region(text: string): string {
  if (!isS3Region(text.trim())) throw new MalformedValue('is not a region; write it like eu-central-1');
  return text.trim();
}

/** A region becomes a part of a host name, so it has no dot. */
export function isS3Region(text: string): boolean {
  return /^[\w-]{1,63}$/.test(text);
}
