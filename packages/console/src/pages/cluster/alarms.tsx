import { useState } from 'preact/hooks';
import { alarmAdvice, type AlarmType, isStaleMessage } from '@quorate/protocol/internal/findings';
import type { Api } from '../../api/api.ts';
import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { may } from '../../api/rights.ts';
import { usePolled } from '../../api/use-polled.ts';
import { Advice } from '../../components/advice.tsx';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/confirm-dialog.tsx';
import { formatCount } from '../../components/units.ts';
import { LargestPrefixes } from '../usage/largest-prefixes.tsx';
import { changeAlarm, compact, jsonId, memberStatus } from './cluster-methods.ts';
import { nameOf } from './quorum.ts';

type AlarmsProps = { readonly api: Api; readonly report: ClusterReport };
type AlarmProps = AlarmsProps & { readonly member: MemberReport; readonly type: string };

/** The raised alarms, with what to do about them. Nothing if there are none. */
export function Alarms({ api, report }: AlarmsProps) {
  const isStale = report.members.some(({ alarms }) => alarms.includes('STALE'));
  const others = report.members.flatMap((member) =>
    member.alarms
      .filter((type) => type !== 'STALE')
      .map((type) => (
        <Alarm key={`${member.id} ${type}`} api={api} report={report} member={member} type={type} />
      )),
  );
  return isStale ? [<StaleAlarm key="STALE" api={api} />, ...others] : others;
}

/** This alarm concerns all members, and clearing it is a decision about data. */
function StaleAlarm({ api }: { readonly api: Api }) {
  const [isAsking, setAsking] = useState(false);
  const { value } = usePolled((signal) => api.call(memberStatus, {}, signal), 5_000);
  return (
    <section class="notice alarm" aria-label="Alarm STALE">
      <strong>The cluster has raised the alarm STALE</strong>
      {value?.errors?.filter(isStaleMessage).map((text) => (
        <p key={text}>
          <Advice text={text} />
        </p>
      ))}
      <p>
        <Advice text={alarmAdvice.STALE} />
      </p>
      <div class="actions">
        {may.administer() && <Button onClick={() => setAsking(true)}>Keep the data of the cluster</Button>}
      </div>
      {isAsking && (
        <ConfirmDialog
          title="Keep the data of the cluster?"
          consequence="The cluster serves again, without the acknowledged writes that it lacks. The same cause does not raise the alarm again."
          action="Clear the alarm"
          isDangerous
          command="quorate alarm disarm"
          onConfirm={() => api.call(changeAlarm, { action: 'DEACTIVATE', memberID: '0', alarm: 'STALE' })}
          onClose={() => setAsking(false)}
        />
      )}
    </section>
  );
}

function Alarm({ api, report, member, type }: AlarmProps) {
  const [question, setQuestion] = useState<'compact' | 'clear' | null>(null);
  const name = nameOf(member);
  const revision = Math.max(0, ...report.members.map(({ state }) => state?.revision ?? 0));
  const onClose = (): void => setQuestion(null);
  return (
    <section class="notice alarm" aria-label={`Alarm ${type}`}>
      <strong>
        {name} has raised the alarm {type}
      </strong>
      <p>
        <Advice text={alarmAdvice[isKnown(type) ? type : 'UNKNOWN']} />
      </p>
      {type === 'NOSPACE' && <LargestPrefixes api={api} />}
      <div class="actions">
        {type === 'NOSPACE' && may.administer() && (
          <Button kind="primary" onClick={() => setQuestion('compact')}>
            Compact
          </Button>
        )}
        {may.administer() && <Button onClick={() => setQuestion('clear')}>Clear the alarm</Button>}
      </div>
      {question === 'compact' && (
        <ConfirmDialog
          title="Compact the history?"
          consequence={`Deleted keys and earlier values up to revision ${formatCount(revision)} are removed, and their space is free again. Present values stay. Who still reads or watches from an earlier revision gets an error. The alarm clears itself when less than 90 % of the quota is in use.`}
          action="Compact"
          isDangerous
          command={`quorate compact ${revision}`}
          onConfirm={() => api.call(compact, { revision: String(revision), physical: true })}
          onClose={onClose}
        />
      )}
      {question === 'clear' && (
        <ConfirmDialog
          title={`Clear the alarm ${type}?`}
          consequence="If its cause persists, the member raises it again at once."
          action="Clear the alarm"
          command="quorate alarm disarm"
          onConfirm={() =>
            api.call(changeAlarm, { action: 'DEACTIVATE', memberID: jsonId(member.id), alarm: type })
          }
          onClose={onClose}
        />
      )}
    </section>
  );
}

function isKnown(type: string): type is AlarmType {
  return Object.hasOwn(alarmAdvice, type);
}
