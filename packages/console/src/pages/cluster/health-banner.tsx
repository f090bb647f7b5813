import type { ComponentChildren } from 'preact';
import type { Level } from '@quorate/text/findings';
import { ApiError } from '../../api/api-error.ts';
import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { Advice } from '../../components/advice.tsx';
import { formatSpan, formatTime } from '../../components/units.ts';
import { useNow } from '../../components/use-now.ts';
import { type Health, healthOf, labelOf, remarksOn } from './health.ts';
import { OtherConsoles } from './other-consoles.tsx';
import { memberWithOrigin, shownNameOf } from './quorum.ts';
import type { ClusterView } from './use-cluster.ts';

type HealthBannerProps = {
  readonly view: ClusterView;
  /** Why there is no later report, or null. */
  readonly error: Error | null;
  /** Whether the last reporter may be another member than the one that is silent now. */
  readonly isBalanced: boolean;
};

/** A report comes each second, and takes two more if a member does not answer. */
const freshMs = 8_000;

/** Says how the cluster is, or since when that is not known. */
export function HealthBanner({
  view: { report, findings, receivedMs },
  error,
  isBalanced,
}: HealthBannerProps) {
  const nowMs = useNow();
  const isFresh = error === null && nowMs - receivedMs < freshMs;
  if (!isFresh) {
    const home = isBalanced ? undefined : memberWithOrigin(report, location.origin);
    return (
      <Banner isStale {...silenceOf(causeOf(report, home, isBalanced), receivedMs, nowMs, error)}>
        <OtherConsoles
          title="Ask another member:"
          members={report.members.filter((member) => member !== home)}
        />
      </Banner>
    );
  }
  return (
    <Banner {...healthOf(report, findings)}>
      <ul>
        {remarksOn(report, findings).map((remark) => (
          <li key={remark.text} class={remark.severity}>
            <strong>{labelOf(remark)}:</strong> <Advice text={`${remark.text.replace(/\.$/, '')}.`} />{' '}
            <span class="muted">
              <Advice text={remark.advice ?? ''} />
            </span>
          </li>
        ))}
      </ul>
    </Banner>
  );
}

/** Members refuse the page of a removed member, so the silence of another member says nothing about that member. */
function causeOf(report: ClusterReport, home: MemberReport | undefined, isBalanced: boolean): string {
  if (isBalanced) return 'No report arrives through the address of this page.';
  if (home === undefined) return 'No member has the address of this page any more.';
  return home.id === report.reporter
    ? `${shownNameOf(home)}, which serves this page, does not answer.`
    : `No member answers this page, which was opened at ${shownNameOf(home)}. That member may have been removed.`;
}

function silenceOf(sentence: string, receivedMs: number, nowMs: number, error: Error | null): Health {
  const hint = error instanceof ApiError && error.hint !== null ? ` ${error.hint}` : '';
  const reason = error === null ? '' : ` The last attempt failed: ${error.message}.${hint}`;
  return {
    level: 'failure',
    sentence,
    explanation: `Everything below is from ${formatTime(receivedMs)}, ${formatSpan(nowMs - receivedMs)} ago.${reason}`,
  };
}

const signs: Readonly<Record<Level, string>> = { ok: '✓', warning: '!', failure: '✕' };

type BannerProps = Health & { readonly isStale?: boolean; readonly children: ComponentChildren };

function Banner({ level, sentence, explanation, isStale = false, children }: BannerProps) {
  return (
    <section class={`health ${level} ${isStale ? 'stale-below' : ''}`} aria-label="Health">
      <span class="sign" aria-hidden="true">
        {signs[level]}
      </span>
      <div>
        <p role="status">
          <strong>{sentence}</strong>
        </p>
        <p>
          <Advice text={explanation} />
        </p>
        {children}
      </div>
    </section>
  );
}
