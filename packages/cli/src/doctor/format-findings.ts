import type { Finding } from '@quorate/admin/findings';
import type { Context } from '../context.ts';
import { shownMessage } from '../format/cells.ts';
import { formatTable } from '../format/table.ts';
import { styled } from '../output.ts';
import { queuesCheck } from './queue-check.ts';

const marks = { ok: ['green', 'ok'], warning: ['yellow', 'warning'], failure: ['red', 'FAILED'] } as const;
/** A green `ok` beside failed jobs would mislead. */
const information = ['cyan', 'info'] as const;

/** A table of the findings, followed by their advice. */
export function formatFindings(findings: readonly Finding[], { stdout }: Context): string {
  const rows = findings.map(({ check, member, severity, text }) => {
    const [colour, word] = check === queuesCheck ? information : marks[severity];
    return [check, shownMessage(member ?? ''), styled(stdout, colour, word), shownMessage(text)];
  });
  const advised = findings.filter(({ advice }) => advice !== null);
  const advice = advised.map(({ check, member, advice: what }) => {
    return `${member === null ? check : `${member}, ${check}`}: ${what}\n`;
  });
  const table = formatTable(['CHECK', 'MEMBER', 'RESULT', 'FOUND'], rows);
  return advice.length === 0 ? table : `${table}\nWhat to do:\n${[...new Set(advice)].join('')}`;
}
