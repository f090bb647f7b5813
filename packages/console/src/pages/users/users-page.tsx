import { useRef, useState } from 'preact/hooks';
import { authRevision, may, relearnRights } from '../../api/rights.ts';
import { usePolled } from '../../api/use-polled.ts';
import { CommandBlock } from '../../components/command-block.tsx';
import { Notice } from '../../components/notice.tsx';
import type { PageProps } from '../page.ts';
import { RolesSection } from './roles-section.tsx';
import type { SectionProps } from './section-props.ts';
import { listedMax, readDirectory } from './users-api.ts';
import { UsersSection } from './users-section.tsx';

/** Who may log in, and what they may do. */
export function UsersPage(props: PageProps) {
  if (may.administer()) return <UsersAndRoles {...props} />;
  return <p class="muted">Only users with the role root see and change users and roles.</p>;
}

function UsersAndRoles({ api }: PageProps) {
  // Read only after a change, because the audit log has a line for each of these reads.
  const { value, error } = usePolled(async (signal) => readDirectory(api, signal), null, [authRevision()]);
  const [isAsking, setAsking] = useState(false);
  const shown = useRef(value);
  if (!isAsking) shown.current = value;
  const directory = shown.current;
  const change: SectionProps['change'] = async (method, request) => {
    await api.call(method, request).finally(relearnRights);
  };
  const section = { change, setAsking, read: async () => readDirectory(api) };
  return (
    <div class="users">
      <Notice title="Cannot read the users and roles" error={error} />
      {directory?.isEnabled === false && (
        <>
          <p>
            <strong>Authentication is off:</strong> every client may do everything. To turn it on, add a user
            root with the role root, and give every program its user first.
          </p>
          <CommandBlock title="Turn it on" command="quorate auth enable" />
        </>
      )}
      {directory?.isCut === true && (
        <p>These are the first {listedMax} users and roles. The commands list all.</p>
      )}
      {directory !== null && (
        <>
          <UsersSection directory={directory} {...section} />
          <CommandBlock command="quorate user list" />
          <RolesSection directory={directory} {...section} />
          <CommandBlock command="quorate role list" />
        </>
      )}
    </div>
  );
}
