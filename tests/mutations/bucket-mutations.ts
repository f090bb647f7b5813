import { type Mutation, tests } from './mutation.ts';

const bucket = 'packages/backup/src/node';
const s3Tests = tests(`${bucket}/s3-bucket.test.ts`);

/** Faults in the places where backups are kept. */
export const bucketMutations: readonly Mutation[] = [
  {
    name: 'folder-replaces-object',
    fault: 'a second writer replaces an object of a backup in a folder',
    edits: [
      {
        file: `${bucket}/folder-bucket.ts`,
        find: 'await fs.link(draft, path);',
        replace: 'await fs.rename(draft, path);',
      },
    ],
    detectors: [tests(`${bucket}/folder-bucket.test.ts`)],
  },
  {
    name: 's3-write-without-condition',
    fault: 'a second writer replaces an object of a backup in S3',
    edits: [{ file: `${bucket}/s3-bucket.ts`, find: "{ 'if-none-match': '*' }", replace: '{}' }],
    detectors: [s3Tests],
  },
  {
    name: 's3-cut-answer-accepted',
    fault: 'an upload counts as complete, or a listing as whole, although the answer was cut off',
    edits: [{ file: `${bucket}/s3-client.ts`, find: '!isDocument(text, request.root)', replace: 'false' }],
    detectors: [s3Tests],
  },
];
