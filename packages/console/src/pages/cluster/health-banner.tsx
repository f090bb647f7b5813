import type { ComponentChildren } from 'preact';
import type { Level } from '@quorate/protocol/internal/findings';
import { ApiError } from '../../api/api-error.ts';
import type { MemberReport } from '../../api/cluster-report.ts';
import { Advice } from '../../components/advice.tsx';
import { formatSpan, formatTime } from '../../components/units.ts';
import { useNow } from '../../components/use-now.ts';
import { type Health, healthOf, linesOnBackup, type Remark, remarksOn, remarksOnVersion } from './health.ts';
import { nameOf } from './quorum.ts';
import type { ClusterView } from './use-cluster.ts';

type HealthBannerProps = {
  readonly view: ClusterView;
  /** Why there is no later report, or null. */
  readonly error: Error | null;
  /** Whether the last reporter may be another member than the one that is silent now. */
  readonly isBalanced: boolean;
  /** What to say while the report is fresh. Default: how the cluster is. */
  readonly verdict?: { readonly health: Health; readonly lines: readonly Remark[] };
};

/** A report comes each second, and takes two more if a member does not answer. */
const freshMs = 8_000;

/** Says how the cluster is, or since when that is not known. */
export function HealthBanner({
  view: { report, versions, receivedMs },
  error,
  isBalanced,
  verdict,
}: HealthBannerProps) {
  const nowMs = useNow();
  const isFresh = error === null && nowMs - receivedMs < freshMs;
  if (!isFresh) {
    const own = isBalanced ? undefined : report.members.find(({ id }) => id === report.reporter);
    return (
      <Banner isStale {...silenceOf(own, receivedMs, nowMs, error)}>
        <OtherConsoles members={report.members.filter((member) => member !== own)} />
      </Banner>
    );
  }
  const { health, lines } = verdict ?? {
    health: healthOf(report),
    lines: [...remarksOn(report, receivedMs), ...remarksOnVersion(versions), ...linesOnBackup(report)],
  };
  return (
    <Banner {...health}>
      <ul>
        {lines.map(({ level, text, advice }) => (
          <li key={text} class={level}>
            <Advice text={text} />{' '}
            <span class="muted">
              <Advice text={advice} />
            </span>
          </li>
        ))}
      </ul>
    </Banner>
  );
}

function silenceOf(
  own: MemberReport | undefined,
  receivedMs: number,
  nowMs: number,
  error: Error | null,
): Health {
  const hint = error instanceof ApiError && error.hint !== null ? ` ${error.hint}` : '';
  const reason = error === null ? '' : ` The last attempt failed: ${error.message}.${hint}`;
  return {
    level: 'failure',
    sentence:
      own === undefined
        ? 'No report arrives through the address of this page.'
        : `${nameOf(own)}, which serves this page, does not answer.`,
    explanation: `Everything below is from ${formatTime(receivedMs)}, ${formatSpan(nowMs - receivedMs)} ago.${reason}`,
  };
}

/** The other members may still answer. */
function OtherConsoles({ members }: { readonly members: readonly MemberReport[] }) {
  const others = members.filter(({ clientUrls }) => clientUrls.length > 0);
  if (others.length === 0) return null;
  return (
    <p>
      Ask another member:{' '}
      {others.map((member) => (
        <a key={member.id} href={`${member.clientUrls[0]}/console/`}>
          {nameOf(member)}
        </a>
      ))}
    </p>
  );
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
