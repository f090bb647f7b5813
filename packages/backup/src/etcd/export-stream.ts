import assert from 'node:assert/strict';
import { advice, flags, logged } from '@quorate/text';
import { EtcdExport } from './etcd-export.ts';

/** The most users that a line of the log names. */
const loggedUsersMax = 20;

/**
 * etcd's database for `Maintenance/Snapshot`, without its trailer. The first pages name the last ones, so it converts the
 * content twice: once for those pages, and once to send the others. That needs no temporary file. Each step is short, and may
 * yield no bytes. Rejects with a LockoutError if nobody could administer the restored etcd.
 */
export async function* etcdDatabasePages(
  content: () => AsyncIterable<Uint8Array>,
  logger: { warn(fields: object, message: string): void },
  dateMs = Date.now(),
): AsyncGenerator<Uint8Array, void> {
  const first = new EtcdExport({ dateMs });
  for await (const pages of first.pages(content())) yield pages.subarray(0, 0);
  const { head, report } = first.result;
  const { lostPasswords } = report;
  if (lostPasswords.length > 0) {
    logger.warn(
      ...logged(
        { users: lostPasswords.slice(0, loggedUsersMax), count: lostPasswords.length },
        advice`a snapshot in etcd's format lacks the scrypt passwords of these users: set them again under ${flags({ 'password-hash': 'bcrypt' })}`,
      ),
    );
  }
  yield head;
  const second = new EtcdExport({ dateMs });
  yield* second.pages(content());
  assert(Buffer.compare(second.result.head, head) === 0, 'the same content gives the same database');
}
