import { useRef, useState } from 'preact/hooks';
import { memberAt, parseMemberUrl, planStart, type StartedMember } from '@quorate/admin/findings';
import type { Api } from '../../api/api.ts';
import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { idOf } from '../../api/json-values.ts';
import { may } from '../../api/rights.ts';
import { Button } from '../../components/button.tsx';
import { CommandBlock } from '../../components/command-block.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { shownName } from '../../components/shown-name.ts';
import { Notice } from '../../components/notice.tsx';
import { shellCommand, shellWord } from '../../components/shell-command.ts';
import { submitted } from '../../components/submitted.ts';
import { useAttempts } from '../../components/use-attempts.ts';
import { memberAdd } from './cluster-methods.ts';
import { Changed, useAsk } from './questions.tsx';
import { hasStarted, leaderOf, nameOf } from './quorum.ts';

/** The cluster learns a name only when its member starts. Until then the tab keeps it, by peer URL. It is no secret. */
const storageKeyOf = (peerUrl: string): string => `quorate.member-name ${peerUrl}`;

/** A button that adds a member to the cluster, and then says how to start it. */
export function AddMember({ api }: { readonly api: Api }) {
  const ask = useAsk();
  const open = (): void => ask((latest) => <AddDialog api={api} {...latest} />);
  return may.administer() && <Button onClick={open}>Add a member</Button>;
}

type DialogProps = { readonly api: Api; readonly now: ClusterReport; readonly onClose: () => void };

function AddDialog({ api, now, onClose }: DialogProps) {
  const [added, setAdded] = useState<Added | null>(null);
  const [name, setName] = useState('');
  const [url, setUrl] = useState('');
  const [isLearner, setLearner] = useState(false);
  const { isBusy, error, attempt, forgetError } = useAttempts();
  const add = async (): Promise<void> => setAdded(await addMember(api, now, { name, url, isLearner }));
  if (added !== null) return <StartDialog member={added} report={now} now={now} onClose={onClose} />;
  return (
    <Dialog title="Add a member" onClose={onClose}>
      <form onSubmit={submitted(() => attempt(add))} onInput={forgetError}>
        <p>
          The new member copies the data first. Until it has caught up it has no vote, so the cluster works as
          before.
        </p>
        <label>
          Name
          <input required value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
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
        <CommandBlock
          title="A similar command, without the check of the port"
          command={addCommand({ name, url, isLearner })}
        />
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

type Added = Pick<MemberReport, 'id' | 'peerUrls'>;
type Wish = { readonly name: string; readonly url: string; readonly isLearner: boolean };

function addCommand({ name, url, isLearner }: Wish): string {
  const words = ['quorate', 'member', 'add', name || 'NAME', '--peer-url', url || 'URL'];
  return shellCommand(isLearner ? [...words, '--learner'] : words);
}

async function addMember(api: Api, report: ClusterReport, { name, url, isLearner }: Wish): Promise<Added> {
  const peerUrl = parseMemberUrl(url);
  if (peerUrl === null)
    throw new Error(`${url} is not such a URL. Write http://HOST:PORT or https://HOST:PORT.`);
  const fault = faultOfName(name, report);
  if (fault !== null) throw fault;
  // A member without client URLs may never get one, so only its peer URL counts here.
  const listening = startedMembers(report).map((each) => ({
    ...each,
    clientUrls: [each.peerUrl, ...(each.clientUrls ?? [])],
  }));
  const user = memberAt(peerUrl.origin, listening);
  if (user !== undefined)
    throw new Error(`The member ${shownName(user.name)} uses this port. Choose another one.`);
  // The name is noted first, because the member may be added although the answer is lost.
  sessionStorage.setItem(storageKeyOf(peerUrl.origin), name);
  const answer = await api.call(memberAdd, { peerURLs: [peerUrl.origin], isLearner });
  return { id: idOf(answer.member?.ID), peerUrls: [peerUrl.origin] };
}

/** Why a new member cannot have this name, or null. The pattern is that of `quorate serve --name`. */
function faultOfName(name: string, { members }: ClusterReport): Error | null {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]{0,219}$/.test(name))
    return new Error('Give a name of up to 220 letters, digits, ".", "_" and "-", such as n1.');
  if (!members.some((member) => member.name === name)) return null;
  return new Error(`There already is a member ${name}. Choose another name, or remove that member first.`);
}

function startedMembers({ members }: ClusterReport): readonly StartedMember[] {
  return members.map((each) => ({
    name: nameOf(each),
    peerUrl: each.peerUrls[0] ?? '',
    clientUrls: each.clientUrls,
  }));
}

type StartDialogProps = Omit<DialogProps, 'api'> & { readonly member: Added; readonly report: ClusterReport };

/** Shows the command that starts a member which was added. */
export function StartDialog({ member, report, now, onClose }: StartDialogProps) {
  const [seen] = useState(report);
  const [peerUrl = ''] = member.peerUrls;
  const givenName = sessionStorage.getItem(storageKeyOf(peerUrl));
  const [name, setName] = useState(givenName ?? '');
  const fault = faultOfName(name, seen);
  const started = { name, peerUrl };
  const cluster = [...startedMembers(seen).filter((each) => each.peerUrl !== peerUrl), started];
  const settings = (leaderOf(seen)?.state ?? seen.members.find(({ state }) => state)?.state)?.settings ?? [];
  const { args, needsCertificate, preparation } = planStart(started, cluster, undefined, settings);
  const command = ['quorate serve', ...args.map(shellWord)].join(' \\\n  ');
  const title = `Run this on ${new URL(peerUrl).hostname}, in an empty directory`;
  const present = now.members.find(({ id }) => id === member.id);
  // The report may not have a member yet that was added a moment ago.
  const wasListed = useRef(false);
  wasListed.current ||= present !== undefined;
  const change = present
    ? hasStarted(present) && 'It has started.'
    : wasListed.current && 'It was removed from the cluster.';
  return (
    <Dialog title={`${shownName(givenName ?? member.id)} is added. Now start it`} onClose={onClose}>
      <label>
        Name, which the cluster learns when the member starts
        <input value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
      </label>
      <Notice title="The command needs a name" error={fault} />
      {fault === null && needsCertificate && (
        <CommandBlock
          title="First make its certificate, where the key of your CA is"
          command={shellCommand(['quorate', 'certs', 'create', '--member', `${name}=${peerUrl}`])}
        />
      )}
      {preparation !== '' && <p>{preparation}</p>}
      {fault === null && <CommandBlock title={title} command={command} />}
      <Changed text={change} />
      <div class="actions">
        <Button kind="primary" onClick={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}
