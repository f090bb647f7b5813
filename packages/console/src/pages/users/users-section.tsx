import { Name } from '../../components/name.tsx';
import { shownName } from '../../components/shown-name.ts';
import { Table } from '../../components/table.tsx';
import { ChangeButton } from './change-button.tsx';
import { describeRole, describeUser } from './descriptions.ts';
import type { SectionProps } from './section-props.ts';
import { type User, userAdd, userChangePassword, userDelete, userGrant, userRevoke } from './users-api.ts';

type UserProps = SectionProps & { readonly user: User };

export function UsersSection(props: SectionProps) {
  const { directory, change } = props;
  return (
    <>
      <div class="heading">
        <h2>Users</h2>
        <div>
          <ChangeButton
            section={props}
            label="Add a user"
            title="Add a user"
            action="Add"
            onSubmit={async (field) => change(userAdd, { name: field('name'), password: passwordOf(field) })}
          >
            <label>
              Name
              <input name="name" required autocomplete="off" />
            </label>
            <PasswordFields />
          </ChangeButton>
        </div>
      </div>
      <Table
        caption="Users"
        columns={[
          { title: 'User', cell: ({ name }) => <Name text={name} /> },
          { title: 'Roles', cell: (user) => <Roles {...props} user={user} /> },
          { title: 'Actions', cell: (user) => <Actions {...props} user={user} /> },
        ]}
        rows={directory.users}
        keyOf={({ name }) => name}
        empty="There are no users."
      />
    </>
  );
}

function Roles({ user: { name, roles }, ...section }: UserProps) {
  const { directory, change } = section;
  if (roles.length === 0) return <span class="muted">none</span>;
  return roles.map((role) => (
    <div key={role} class="granted">
      <Name text={role} />
      {!(directory.isEnabled && name === 'root' && role === 'root') && (
        <ChangeButton
          section={section}
          describe={(state) => describeUser(state, name)}
          label="Revoke"
          title={`Take the role ${shownName(role)} from ${shownName(name)}?`}
          action="Revoke"
          isDangerous
          onSubmit={async () => change(userRevoke, { name, role })}
        >
          <p>
            <Name text={name} /> loses at once what only this role permits.
          </p>
        </ChangeButton>
      )}
    </div>
  ));
}

function Actions({ user: { name, roles }, ...section }: UserProps) {
  const { directory, change } = section;
  // The role root can be granted without having been added.
  const known = new Set([...directory.roles.map((role) => role.name), 'root']);
  const others = [...known].filter((role) => !roles.includes(role));
  return (
    <div class="user-actions">
      {others.length > 0 && (
        <ChangeButton
          section={section}
          describe={(state, field) => `${describeUser(state, name)} ${describeRole(state, field('role'))}`}
          label="Grant a role"
          title={`Grant a role to ${shownName(name)}`}
          action="Grant"
          onSubmit={async (field) => change(userGrant, { user: name, role: field('role') })}
        >
          <label>
            Role
            <select name="role" required>
              <option value="">Choose one</option>
              {others.map((role) => (
                <option key={role} value={role}>
                  {shownName(role)}
                </option>
              ))}
            </select>
          </label>
          <p class="muted">The role root permits everything, also changes of users and members.</p>
        </ChangeButton>
      )}
      <ChangeButton
        section={section}
        describe={(state) => describeUser(state, name)}
        label="Set password"
        title={`Set the password of ${shownName(name)}`}
        action="Set password"
        onSubmit={async (field) => change(userChangePassword, { name, password: passwordOf(field) })}
      >
        <p>
          The logins of <Name text={name} /> end, and programs with the old password are locked out.
        </p>
        <PasswordFields />
      </ChangeButton>
      {!(directory.isEnabled && name === 'root') && (
        <ChangeButton
          section={section}
          describe={(state) => describeUser(state, name)}
          label="Delete"
          title={`Delete the user ${shownName(name)}?`}
          action="Delete"
          isDangerous
          onSubmit={async () => change(userDelete, { name })}
        >
          <p>
            Whoever logs in as <Name text={name} /> is locked out at once. No key is deleted.
          </p>
        </ChangeButton>
      )}
    </div>
  );
}

function PasswordFields() {
  return (
    <>
      <label>
        New password
        <input name="password" type="password" required autocomplete="new-password" />
      </label>
      <label>
        Repeat it
        <input name="repeated" type="password" required autocomplete="new-password" />
      </label>
    </>
  );
}

function passwordOf(field: (name: string) => string): string {
  if (field('password') !== field('repeated')) throw new Error('The two passwords differ.');
  return field('password');
}
