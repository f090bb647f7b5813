import { useState } from 'preact/hooks';
import type { Api } from '../../api/api.ts';
import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { Button } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/confirm-dialog.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { shellCommand } from '../../components/shell-command.ts';
import { jsonId, leadershipTransfer, memberPromote, memberRemove } from './cluster-methods.ts';
import { isAnswering, leaderOf, nameOf, quorumOf } from './quorum.ts';
import { removalOf } from './removal.ts';

type MemberActionsProps = {
  readonly api: Api;
  readonly member: MemberReport;
  readonly report: ClusterReport;
};
type QuestionProps = MemberActionsProps & { readonly onClose: () => void };

/** Buttons for what can be done with a member. Each one asks before it does something. */
export function MemberActions(props: MemberActionsProps) {
  const { member, report } = props;
  const [question, setQuestion] = useState<'transfer' | 'promote' | 'remove' | null>(null);
  const onClose = (): void => setQuestion(null);
  const mayLead = !member.isLearner && isAnswering(member) && leaderOf(report)?.id !== member.id;
  return (
    <div class="member-actions">
      {mayLead && <Button onClick={() => setQuestion('transfer')}>Make leader</Button>}
      {member.isLearner && <Button onClick={() => setQuestion('promote')}>Promote</Button>}
      <Button kind="destructive" onClick={() => setQuestion('remove')}>
        Remove
      </Button>
      {question === 'transfer' && <TransferQuestion {...props} onClose={onClose} />}
      {question === 'promote' && <PromoteQuestion {...props} onClose={onClose} />}
      {question === 'remove' && <RemoveQuestion {...props} onClose={onClose} />}
    </div>
  );
}

function TransferQuestion({ api, member, onClose }: QuestionProps) {
  const name = nameOf(member);
  return (
    <ConfirmDialog
      title={`Let ${name} lead?`}
      consequence="The present leader hands over. Writes wait for a moment, but do not fail."
      action={`Make ${name} leader`}
      command={shellCommand(['quorate', 'member', 'transfer', name])}
      onConfirm={() => api.call(leadershipTransfer, { to: jsonId(member.id) })}
      onClose={onClose}
    />
  );
}

function PromoteQuestion({ api, member, report, onClose }: QuestionProps) {
  const name = nameOf(member);
  const { voters } = quorumOf(report.members);
  const needed = Math.floor((voters + 1) / 2) + 1;
  return (
    <ConfirmDialog
      title={`Make ${name} a voter?`}
      consequence={`The cluster then has ${voters + 1} voters, and writes need ${needed} of them. The leader refuses until ${name} has caught up.`}
      action={`Promote ${name}`}
      command={shellCommand(['quorate', 'member', 'promote', name])}
      onConfirm={() => api.call(memberPromote, { ID: jsonId(member.id) })}
      onClose={onClose}
    />
  );
}

function RemoveQuestion({ api, member, report, onClose }: QuestionProps) {
  const name = nameOf(member);
  const { isHarmful, consequences } = removalOf(member, report, api.isBalanced);
  const list = consequences.map((text) => <p key={text}>{text}</p>);
  if (isHarmful) {
    return (
      <Dialog title={`${name} cannot be removed now`} onClose={onClose}>
        {list}
        <div class="actions">
          <Button onClick={onClose}>Close</Button>
        </div>
      </Dialog>
    );
  }
  return (
    <ConfirmDialog
      title={`Remove the member ${name}?`}
      consequence={list}
      action={`Remove ${name}`}
      isDangerous
      command={shellCommand(['quorate', 'member', 'remove', name])}
      onConfirm={() => api.call(memberRemove, { ID: jsonId(member.id) })}
      onClose={onClose}
    />
  );
}
