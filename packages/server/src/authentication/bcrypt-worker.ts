// The script of a thread of `BcryptThreads`. It answers each task with the hash.
import { parentPort } from 'node:worker_threads';
import type { BcryptTask } from '@quorate/api';
import { hashSync } from 'bcryptjs';

parentPort?.on('message', ({ password, salt }: BcryptTask) => {
  parentPort?.postMessage(hashSync(password, salt));
});
