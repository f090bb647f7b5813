import type { Api } from '../api/api.ts';
import { requestToken } from '../api/login.ts';
import type { Session } from '../api/session.ts';
import { Button } from '../components/button.tsx';
import { Dialog } from '../components/dialog.tsx';
import { Notice } from '../components/notice.tsx';
import { submitted } from '../components/submitted.ts';
import { useAttempts } from '../components/use-attempts.ts';

type LoginDialogProps = { readonly api: Api; readonly session: Session };

/** Asks for name and password. The page goes on after the login, with what the user has typed there. */
export function LoginDialog({ api, session }: LoginDialogProps) {
  const { error, attempt } = useAttempts();
  const logIn = async (form: HTMLFormElement): Promise<void> => {
    const { name = '', password = '' } = Object.fromEntries(new FormData(form)) as Record<string, string>;
    await attempt(async () => session.logIn(name, await requestToken(api, { name, password })));
  };
  return (
    <Dialog title="Log in">
      <form onSubmit={submitted(logIn)}>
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
          <Button kind="primary" type="submit">
            Log in
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
