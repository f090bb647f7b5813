import type { Api } from '../api/api.ts';
import { requestToken } from '../api/login.ts';
import type { Session } from '../api/session.ts';
import { Button } from '../components/button.tsx';
import { Dialog } from '../components/dialog.tsx';
import { Name } from '../components/name.tsx';
import { Notice } from '../components/notice.tsx';
import { submitted } from '../components/submitted.ts';
import { useAttempts } from '../components/use-attempts.ts';
import { mayLeave } from '../navigation/location.ts';

type LoginDialogProps = { readonly api: Api; readonly session: Session };

/** Asks for name and password. It hides the page, which goes on only for the user whose token has expired. */
export function LoginDialog({ api, session }: LoginDialogProps) {
  const { error, attempt } = useAttempts();
  const logIn = async (form: HTMLFormElement): Promise<void> => {
    const { name = '', password = '' } = Object.fromEntries(new FormData(form)) as Record<string, string>;
    await attempt(async () => {
      const token = await requestToken(api, { name, password });
      const isSameUser = token !== null && name === api.user;
      if (!isSameUser && !mayLeave()) return;
      if (token === null) session.goOnWithoutLogin();
      else session.logIn(name, token);
    });
  };
  return (
    <Dialog title="Log in">
      <form class="login" onSubmit={submitted(logIn)}>
        {api.user !== null && (
          <p>
            The login of <Name text={api.user} /> has expired. If this user logs in again, the page goes on,
            and sends any change that waits. Otherwise that change is dropped.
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
