import type { Api } from '../api/api.ts';
import type { Connection } from '../api/connection.ts';
import { method } from '../api/method.ts';
import type { Session } from '../api/session.ts';
import { passed, usePolled } from '../api/use-polled.ts';
import { Button } from '../components/button.tsx';
import { Dialog } from '../components/dialog.tsx';
import { Name } from '../components/name.tsx';
import { Notice } from '../components/notice.tsx';
import { submitted } from '../components/submitted.ts';
import { useAttempts } from '../components/use-attempts.ts';
import { mayLeave } from '../navigation/location.ts';

type LoginDialogProps = { readonly api: Api; readonly connection: Connection; readonly session: Session };

const authenticate = method<{ readonly name: string; readonly password: string }, { readonly token: string }>(
  'auth/authenticate',
  { onlyReads: true, isLogin: true },
);
/** Longer than the interval of the connection's check, which must first learn that authentication was turned on. */
const lookMs = 2_000;

/** Asks for name and password. It hides the page, which goes on only for the user whose token has expired. */
export function LoginDialog({ api, connection, session }: LoginDialogProps) {
  usePolled(async (signal) => {
    await passed(lookMs, signal);
    if (!signal.aborted && !connection.hasLogins) session.goOnWithoutLogin();
  }, 0);
  const { error, attempt } = useAttempts();
  const logIn = async (form: HTMLFormElement): Promise<void> => {
    const { name = '', password = '' } = Object.fromEntries(new FormData(form)) as Record<string, string>;
    await attempt(async () => {
      const { token } = await api.call(authenticate, { name, password });
      if (name === api.user || mayLeave()) session.logIn(name, token);
    });
  };
  return (
    <Dialog title="Log in to Quorate">
      <form class="login" onSubmit={submitted(logIn)}>
        {api.user !== null && (
          <p>
            The login of <Name text={api.user} /> has ended. If this user logs in again, the page goes on, and
            sends any change that waits. Otherwise that change is dropped.
          </p>
        )}
        <label>
          User
          <input name="name" autocomplete="username" required />
        </label>
        <label>
          Password
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        <Notice title="The login failed" error={error} />
        <div class="actions">
          {api.user !== null && <Button onClick={() => mayLeave() && session.logOut()}>Log out</Button>}
          <Button kind="primary" type="submit">
            Log in
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
