import { alarmAdvice, isStaleMessage } from '@quorate/text/findings';
import type { Api } from '../../api/api.ts';
import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { may } from '../../api/rights.ts';
import { usePolled } from '../../api/use-polled.ts';
import { Advice } from '../../components/advice.tsx';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/confirm-dialog.tsx';
import { Name } from '../../components/name.tsx';
import { CompactDialog } from '../usage/compact-dialog.tsx';
import { LargestPrefixes } from '../usage/largest-prefixes.tsx';
import { changeAlarm, jsonId, memberStatus } from './cluster-methods.ts';
import { knownAlarm } from './findings.ts';
import { Changed, useAsk } from './questions.tsx';
import { nameOf } from './quorum.ts';

type AlarmsProps = { readonly api: Api; readonly report: ClusterReport };
type AlarmProps = AlarmsProps & { readonly member: MemberReport; readonly type: string };

const cleared = 'The alarm was cleared.';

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
  const ask = useAsk();
  const keep = (): void =>
    ask(({ now, onClose }) => (
      <ConfirmDialog
        title="Keep the data of the cluster?"
        consequence={
          <>
            <p>
              The cluster serves again, without the acknowledged writes that it lacks. The same cause does not
              raise the alarm again.
            </p>
            <Changed text={!now.members.some(({ alarms }) => alarms.includes('STALE')) && cleared} />
          </>
        }
        action="Clear the alarm"
        isDangerous
        onConfirm={() => api.call(changeAlarm, { action: 'DEACTIVATE', memberID: '0', alarm: 'STALE' })}
        onClose={onClose}
      />
    ));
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
        {may.administer() && <Button onClick={keep}>Keep the data of the cluster</Button>}
      </div>
    </section>
  );
}

function Alarm({ api, report, member, type }: AlarmProps) {
  const ask = useAsk();
  const revision = Math.max(0, ...report.members.map(({ state }) => state?.revision ?? 0));
  const changeIn = ({ members }: ClusterReport) => (
    <Changed text={!members.some(({ id, alarms }) => id === member.id && alarms.includes(type)) && cleared} />
  );
  const compact = (): void =>
    ask(({ now, onClose }) => (
      <CompactDialog api={api} revision={revision} onClose={onClose}>
        <p>The alarm clears itself when less than 90 % of the quota is in use.</p>
        {changeIn(now)}
      </CompactDialog>
    ));
  const clear = (): void =>
    ask(({ now, onClose }) => (
      <ConfirmDialog
        title={`Clear the alarm ${type}?`}
        consequence={
          <>
            <p>If its cause persists, the member raises it again at once.</p>
            {changeIn(now)}
          </>
        }
        action="Clear the alarm"
        onConfirm={() =>
          api.call(changeAlarm, { action: 'DEACTIVATE', memberID: jsonId(member.id), alarm: type })
        }
        onClose={onClose}
      />
    ));
  return (
    <section class="notice alarm" aria-label={`Alarm ${type}`}>
      <strong>
        <Name text={nameOf(member)} /> has raised the alarm {type}
      </strong>
      <p>
        <Advice text={alarmAdvice[knownAlarm(type)]} />
      </p>
      {type === 'NOSPACE' && <LargestPrefixes api={api} />}
      <div class="actions">
        {type === 'NOSPACE' && may.administer() && (
          <Button kind="primary" onClick={compact}>
            Compact
          </Button>
        )}
        {may.administer() && <Button onClick={clear}>Clear the alarm</Button>}
      </div>
    </section>
  );
}
