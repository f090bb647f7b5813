import { useState } from 'preact/hooks';
import { parseMemberUrl, planStart, type StartPlan } from '@quorate/protocol/internal/findings';
import type { Api } from '../../api/api.ts';
import type { ClusterReport } from '../../api/cluster-report.ts';
import { may } from '../../api/rights.ts';
import { Button } from '../../components/button.tsx';
import { CommandBlock } from '../../components/command-block.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { shellCommand, shellWord } from '../../components/shell-command.ts';
import { submitted } from '../../components/submitted.ts';
import { useAttempts } from '../../components/use-attempts.ts';
import { memberAdd, startedMember } from './cluster-methods.ts';
import { leaderOf } from './quorum.ts';

type AddMemberProps = { readonly api: Api; readonly report: ClusterReport };

/** The member that was added, and the command that starts it. */
type Added = StartPlan & { readonly name: string; readonly peerUrl: URL };

/** A button that adds a member to the cluster, and then says how to start it. */
export function AddMember(props: AddMemberProps) {
  const [isOpen, setOpen] = useState(false);
  const [added, setAdded] = useState<Added | null>(null);
  const close = (): void => {
    setOpen(false);
    setAdded(null);
  };
  return (
    <>
      {may.administer() && <Button onClick={() => setOpen(true)}>Add a member</Button>}
      {isOpen && added === null && <AddDialog {...props} onAdded={setAdded} onClose={close} />}
      {added !== null && <StartDialog added={added} onClose={close} />}
    </>
  );
}

type AddDialogProps = AddMemberProps & {
  readonly onAdded: (added: Added) => void;
  readonly onClose: () => void;
};

function AddDialog({ api, report, onAdded, onClose }: AddDialogProps) {
  const [name, setName] = useState('');
  const [url, setUrl] = useState('');
  const [isLearner, setLearner] = useState(false);
  const { isBusy, error, attempt, forgetError } = useAttempts();
  const add = async (): Promise<void> => onAdded(await addMember(api, report, { name, url, isLearner }));
  return (
    <Dialog title="Add a member" onClose={onClose}>
      <form onSubmit={submitted(() => attempt(add))} onInput={forgetError}>
        <p>
          The new member copies the data first. Until it has caught up it has no vote, so the cluster works as
          before.
        </p>
        <label>
          Name
          <input
            required
            pattern="[^\s,=]+"
            title="Without spaces, commas and equals signs"
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
        <label>
          URL at which the other members reach it
          <input
            required
            type="url"
            placeholder="https://10.0.0.4:2380"
            value={url}
            onInput={({ currentTarget }) => setUrl(currentTarget.value)}
          />
        </label>
        <label class="inline-field">
          <input
            type="checkbox"
            checked={isLearner}
            onChange={({ currentTarget }) => setLearner(currentTarget.checked)}
          />
          Keep it a learner, which never votes, until somebody promotes it
        </label>
        <CommandBlock command={addCommand({ name, url, isLearner })} />
        <Notice title="The member was not added" error={error} />
        <div class="actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button kind="primary" type="submit" disabled={isBusy}>
            Add
          </Button>
        </div>
      </form>
    </Dialog>
  );
}

type Wish = { readonly name: string; readonly url: string; readonly isLearner: boolean };

function addCommand({ name, url, isLearner }: Wish): string {
  const words = ['quorate', 'member', 'add', name || 'NAME', '--peer-url', url || 'URL'];
  return shellCommand(isLearner ? [...words, '--learner'] : words);
}

async function addMember(api: Api, report: ClusterReport, { name, url, isLearner }: Wish): Promise<Added> {
  const peerUrl = parseMemberUrl(url);
  if (peerUrl === null)
    throw new Error(`${url} is not such a URL. Write http://HOST:PORT or https://HOST:PORT.`);
  if (report.members.some((member) => member.name === name)) {
    throw new Error(`There already is a member ${name}. Choose another name, or remove that member first.`);
  }
  const answer = await api.call(memberAdd, { peerURLs: [peerUrl.origin], isLearner });
  const cluster = (answer.members ?? []).map((member) => ({
    ...startedMember(member),
    ...(member.ID === answer.member?.ID && { name }),
  }));
  const settings = leaderOf(report)?.state?.settings ?? [];
  return { name, peerUrl, ...planStart({ name, peerUrl: peerUrl.origin }, cluster, undefined, settings) };
}

type StartDialogProps = { readonly added: Added; readonly onClose: () => void };

function StartDialog({ added, onClose }: StartDialogProps) {
  const { name, peerUrl, args, needsCertificate, preparation } = added;
  const command = ['quorate serve', ...args.map(shellWord)].join(' \\\n  ');
  return (
    <Dialog title={`${name} is added. Now start it`} onClose={onClose}>
      {needsCertificate && (
        <CommandBlock
          title="First make its certificate, where the key of your CA is"
          command={shellCommand(['quorate', 'certs', 'create', '--member', `${name}=${peerUrl.origin}`])}
        />
      )}
      {preparation !== '' && <p>{preparation}</p>}
      <CommandBlock title={`Run this on ${peerUrl.hostname}, in an empty directory`} command={command} />
      <div class="actions">
        <Button kind="primary" onClick={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}
