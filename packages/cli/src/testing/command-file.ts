import { join } from 'node:path';

/** The file of the command. A suite builds one, which starts faster. A single test file runs the sources. */
export const commandFile: string =
  process.env['QUORATE_TEST_COMMAND'] ?? join(import.meta.dirname, '../../../../bin/quorate.js');
