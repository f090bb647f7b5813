import {
  type BucketOptions,
  parseBucketUrl,
  parseS3Endpoint,
  parseS3Region,
} from '@quorate/backup/bucket-url';
import { derivedOption } from './option.ts';
import { choice, text, textual, type ValueType } from './value-type.ts';

export type { BucketOptions };

function checked(
  description: string,
  placeholder: string,
  check: (value: string) => unknown,
): ValueType<string> {
  const parseText = (value: string): string => {
    check(value);
    return value.trim();
  };
  return textual({ description, placeholder, parseText, format: (value) => value });
}

/** The type of an option that names a bucket. */
export const bucketUrl: ValueType<string> = checked(
  '`file:///FOLDER` or `s3://BUCKET/PREFIX`',
  'URL',
  parseBucketUrl,
);

/** The options of a member, and of the commands that read a backup. */
export const bucketOptions = {
  backupS3Endpoint: derivedOption({
    name: 'backup-s3-endpoint',
    type: checked('URL', 'URL', parseS3Endpoint),
    derivedDefault: '`AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or else Amazon S3',
    summary: 'Names the S3 server that has the bucket.',
    reason: 'Set it for any server but Amazon S3, such as `https://s3.example.com:9000`.',
  }),
  backupS3Region: derivedOption({
    name: 'backup-s3-region',
    type: checked('text', 'REGION', parseS3Region),
    derivedDefault: '`AWS_REGION`, `AWS_DEFAULT_REGION`, or else `us-east-1`',
    summary: 'Names the region of the S3 bucket.',
    reason: 'If the server answers that the bucket is in another region, that one is used.',
  }),
  backupS3Addressing: derivedOption({
    name: 'backup-s3-addressing',
    type: choice(['path', 'host']),
    derivedDefault: '`host` for Amazon S3, `path` for other servers',
    summary: 'Puts the name of the S3 bucket into the `path` or the `host` of requests.',
    reason: 'Some providers accept only `host`, which they call virtual-hosted style.',
  }),
  backupCaFile: derivedOption({
    name: 'backup-ca-file',
    type: text('FILE'),
    derivedDefault: '`AWS_CA_BUNDLE`, or else the CAs that Node.js trusts',
    summary: "Trusts the CAs in this PEM file for the S3 server's certificate.",
    reason: 'Set it for a server whose certificate comes from your own CA.',
  }),
  backupCredentialsFile: derivedOption({
    name: 'backup-credentials-file',
    type: text('FILE'),
    derivedDefault:
      '`AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`, `AWS_SHARED_CREDENTIALS_FILE`, or else the role of the pod or container',
    summary: "Reads the keys for S3 from this file, in AWS's format.",
    reason:
      '`AWS_PROFILE` chooses among several profiles. An endpoint or region in the file counts, unless an option or variable gives one. The file is read again when the server refuses the keys, so they can be replaced without a restart.',
  }),
};

/** The values of `bucketOptions`, under the same names. */
export interface BucketOptionValues {
  readonly backupS3Endpoint?: string | null | undefined;
  readonly backupS3Region?: string | null | undefined;
  readonly backupS3Addressing?: 'path' | 'host' | null | undefined;
  readonly backupCaFile?: string | null | undefined;
  readonly backupCredentialsFile?: string | null | undefined;
}

export function toBucketOptions(
  values: BucketOptionValues,
  environment: BucketOptions['environment'],
): BucketOptions {
  return {
    endpoint: values.backupS3Endpoint ?? undefined,
    region: values.backupS3Region ?? undefined,
    addressing: values.backupS3Addressing ?? undefined,
    caFile: values.backupCaFile ?? undefined,
    credentialsFile: values.backupCredentialsFile ?? undefined,
    environment,
  };
}
