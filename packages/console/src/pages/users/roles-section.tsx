import { useState } from 'preact/hooks';
import type { Permission } from '../../api/permissions.ts';
import { EscapeNote } from '../../components/escape-note.tsx';
import { Name } from '../../components/name.tsx';
import { shownName } from '../../components/shown-name.ts';
import { Table } from '../../components/table.tsx';
import { parseKey } from '../data/store/key.ts';
import { prefixRange, wireRange } from '../data/store/key-range.ts';
import { ChangeButton } from './change-button.tsx';
import { accessNames, describePermission, describeRole, holdersOf } from './descriptions.ts';
import type { SectionProps } from './section-props.ts';
import { type Role, roleAdd, roleDelete, roleGrant, roleRevoke, widened } from './users-api.ts';

type RoleProps = SectionProps & { readonly role: Role };

export function RolesSection(props: SectionProps) {
  const { directory, change } = props;
  return (
    <>
      <div class="heading">
        <h2>Roles</h2>
        <div>
          <ChangeButton
            section={props}
            label="Add a role"
            title="Add a role"
            action="Add"
            onSubmit={async (field) => change(roleAdd, { name: field('name') })}
          >
            <label>
              Name
              <input name="name" required autocomplete="off" />
            </label>
          </ChangeButton>
        </div>
      </div>
      <Table
        caption="Roles"
        columns={[
          { title: 'Role', cell: ({ name }) => <Name text={name} /> },
          {
            title: 'Permits',
            cell: (role) => (role.name === 'root' ? 'everything' : <Permissions {...props} role={role} />),
          },
          { title: 'Actions', cell: (role) => role.name !== 'root' && <Actions {...props} role={role} /> },
        ]}
        rows={directory.roles}
        keyOf={({ name }) => name}
        empty="There are no roles."
      />
    </>
  );
}

function Permissions({ role: { name, permissions }, ...section }: RoleProps) {
  const { change } = section;
  if (permissions.length === 0) return <span class="muted">nothing</span>;
  return permissions.map((permission) => {
    const { key = '', range_end = '' } = permission;
    const text = describePermission(permission);
    return (
      <div key={`${key} ${range_end}`} class="granted">
        <span>{text}</span>
        <ChangeButton
          section={section}
          describe={(state) => describeRole(state, name)}
          label="Revoke"
          title={`Take a permission from ${shownName(name)}?`}
          action="Revoke"
          isDangerous
          onSubmit={async () => change(roleRevoke, { role: name, key, range_end })}
        >
          <p>The role no longer permits its users to {text}.</p>
        </ChangeButton>
      </div>
    );
  });
}

function Actions({ role: { name }, ...section }: RoleProps) {
  const { directory, change } = section;
  const holders = holdersOf(directory, name);
  return (
    <div class="user-actions">
      <ChangeButton
        section={section}
        describe={(state) => describeRole(state, name)}
        label="Grant a permission"
        title={`Grant a permission to ${shownName(name)}`}
        action="Grant"
        onSubmit={async (field, now) =>
          change(roleGrant, { name, perm: widened(permissionOf(field), name, now) })
        }
      >
        <label>
          Access
          <select name="access">
            {Object.entries(accessNames).map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </label>
        <label>
          Applies to
          <select name="extent">
            <option value="prefix">the keys with this prefix</option>
            <option value="key">this key alone</option>
            <option value="all">all keys</option>
          </select>
        </label>
        <KeyField />
        <p class="muted">The role keeps what it permits now. To permit less, revoke a permission first.</p>
      </ChangeButton>
      <ChangeButton
        section={section}
        describe={(state) => describeRole(state, name)}
        label="Delete"
        title={`Delete the role ${shownName(name)}?`}
        action="Delete"
        isDangerous
        onSubmit={async () => change(roleDelete, { role: name })}
      >
        <p>{holders === '' ? 'No listed user has it.' : `These users lose it at once: ${holders}.`}</p>
      </ChangeButton>
    </div>
  );
}

function KeyField() {
  const [text, setText] = useState('');
  return (
    <>
      <label onInput={({ target }) => setText((target as HTMLInputElement).value)}>
        Prefix or key
        <input name="key" autocomplete="off" spellcheck={false} placeholder="config/" value={text} />
      </label>
      <EscapeNote text={text} onChange={setText} />
    </>
  );
}

function permissionOf(field: (name: string) => string): Permission {
  const permType = field('access') as keyof typeof accessNames;
  const key = parseKey(field('key'));
  if ((key === '') !== (field('extent') === 'all'))
    throw new Error('Give a prefix or a key, or else choose all keys and leave it empty.');
  return { permType, ...(field('extent') === 'key' ? { key: btoa(key) } : wireRange(prefixRange(key))) };
}
