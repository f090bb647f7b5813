import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Api } from '../../api/api.ts';
import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/confirm-dialog.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { shellCommand } from '../../components/shell-command.ts';
import { StartDialog } from './add-member.tsx';
import { jsonId, leadershipTransfer, memberPromote, memberRemove } from './cluster-methods.ts';
import { OtherConsoles } from './other-consoles.tsx';
import { Changed, useAsk } from './questions.tsx';
import {
  hasStarted,
  isAnswering,
  leaderOf,
  memberWithOrigin,
  nameOf,
  quorumOf,
  shownNameOf,
} from './quorum.ts';
import { removalOf } from './removal.ts';

type MemberActionsProps = {
  readonly api: Api;
  readonly member: MemberReport;
  readonly report: ClusterReport;
};
/** `member` and `report` are what the user saw when the dialog opened. */
type QuestionProps = MemberActionsProps & { readonly now: ClusterReport; readonly onClose: () => void };

const gone = 'It was removed from the cluster.';

/** Buttons for what can be done with a member. Each one asks before it does something. */
export function MemberActions(props: MemberActionsProps) {
  const { member, report } = props;
  const ask = useAsk();
  const opener = (Question: (props: QuestionProps) => JSX.Element) => (): void =>
    ask((latest) => <Question {...props} {...latest} />);
  const mayLead = !member.isLearner && isAnswering(member) && leaderOf(report)?.id !== member.id;
  return (
    <div class="member-actions">
      {mayLead && <Button onClick={opener(TransferQuestion)}>Make leader</Button>}
      {!hasStarted(member) && <Button onClick={opener(StartDialog)}>Start command</Button>}
      {member.isLearner && <Button onClick={opener(PromoteQuestion)}>Promote</Button>}
      <Button kind="destructive" onClick={opener(RemoveQuestion)}>
        Remove
      </Button>
    </div>
  );
}

function TransferQuestion({ api, member, now, onClose }: QuestionProps) {
  const name = shownNameOf(member);
  const present = now.members.find(({ id }) => id === member.id);
  const change =
    present === undefined
      ? gone
      : isAnswering(present)
        ? leaderOf(now) === present && 'It has become the leader.'
        : 'It has stopped answering.';
  return (
    <ConfirmDialog
      title={`Let ${name} lead?`}
      consequence={
        <>
          <p>The present leader hands over. Writes wait for a moment, but do not fail.</p>
          <Changed text={change} />
        </>
      }
      action={`Make ${name} leader`}
      isReady={present !== undefined}
      command={shellCommand(['quorate', 'member', 'transfer', nameOf(member)])}
      onConfirm={() => api.call(leadershipTransfer, { to: jsonId(member.id) })}
      onClose={onClose}
    />
  );
}

function PromoteQuestion({ api, member, report, now, onClose }: QuestionProps) {
  const name = shownNameOf(member);
  const present = now.members.find(({ id }) => id === member.id);
  const resultIn = ({ members }: ClusterReport): string => {
    const voters = quorumOf(members).voters + 1;
    return `The cluster then has ${voters} voters, and writes need ${Math.floor(voters / 2) + 1} of them.`;
  };
  const change =
    present === undefined
      ? gone
      : present.isLearner
        ? resultIn(now) !== resultIn(report) && `The voters have changed. ${resultIn(now)}`
        : 'It has become a voter.';
  return (
    <ConfirmDialog
      title={`Make ${name} a voter?`}
      consequence={
        <>
          <p>
            {resultIn(report)} The leader refuses until {name} has caught up.
          </p>
          <Changed text={change} />
        </>
      }
      action={`Promote ${name}`}
      isReady={present?.isLearner === true}
      command={shellCommand(['quorate', 'member', 'promote', nameOf(member)])}
      onConfirm={() => api.call(memberPromote, { ID: jsonId(member.id) })}
      onClose={onClose}
    />
  );
}

function RemoveQuestion({ api, member, report, now, onClose }: QuestionProps) {
  const [isDone, setDone] = useState(false);
  const name = shownNameOf(member);
  const { isHarmful, consequences } = removalOf(member, report);
  const present = now.members.find(({ id }) => id === member.id);
  const latest = present && removalOf(present, now);
  const added = latest?.consequences.filter((text) => !consequences.includes(text)).join(' ');
  const isHome = !api.isBalanced && memberWithOrigin(report, location.origin) === member;
  // A port forward looks like a balancer.
  const mayBeHome = api.isBalanced && report.reporter === member.id;
  const others = now.members.filter((each) => each !== present && isAnswering(each));
  const links = <OtherConsoles title="Go on at a member that stays:" members={others} />;
  const list = (
    <>
      {consequences.map((text) => (
        <p key={text}>{text}</p>
      ))}
      <Changed text={added === undefined ? gone : added !== '' && `The cluster has changed. ${added}`} />
    </>
  );
  const close = (
    <div class="actions">
      <Button onClick={onClose}>Close</Button>
    </div>
  );
  if (isHarmful || isDone) {
    return (
      <Dialog title={isDone ? `${name} is removed` : `${name} cannot be removed now`} onClose={onClose}>
        {isDone ? <p>This page was opened at its address, and no longer works.</p> : list}
        {isDone && links}
        {close}
      </Dialog>
    );
  }
  let hasLeft = false;
  const remove = async (): Promise<void> => {
    await api.call(memberRemove, { ID: jsonId(member.id) });
    hasLeft = isHome;
  };
  return (
    <ConfirmDialog
      title={`Remove the member ${name}?`}
      consequence={
        <>
          {list}
          {isHome && <p>This page was opened at its address, and stops working.</p>}
          {mayBeHome && <p>If the address of this page leads only to it, the page stops working.</p>}
          {(isHome || mayBeHome) && links}
        </>
      }
      action={`Remove ${name}`}
      isDangerous
      isReady={latest?.isHarmful === false}
      command={shellCommand(['quorate', 'member', 'remove', nameOf(member)])}
      onConfirm={remove}
      onClose={() => (hasLeft ? setDone(true) : onClose())}
    />
  );
}
