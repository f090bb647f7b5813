import { useEffect, useErrorBoundary, useMemo, useRef } from 'preact/hooks';
import { Api } from '../api/api.ts';
import type { Connection } from '../api/connection.ts';
import type { Session } from '../api/session.ts';
import { readableChangeCount, useRights } from '../api/rights.ts';
import { Button } from '../components/button.tsx';
import { storeOptionContext } from '../components/command-block.tsx';
import { Name } from '../components/name.tsx';
import { Notice } from '../components/notice.tsx';
import { addressOf, currentLocation, mayLeave } from '../navigation/location.ts';
import { pages } from '../pages/all-pages.ts';
import type { Page, PageProps } from '../pages/page.ts';
import { ConnectionStatus } from './connection-status.tsx';
import { LoginDialog } from './login-dialog.tsx';
import { type ColourScheme, colourSchemes, type Theme } from './theme.ts';

type ShellProps = {
  readonly connection: Connection;
  readonly session: Session;
  readonly theme: Theme;
};

/** The console for one user, or the login alone. Pages stay below the login only while the user's token has expired. */
export function Shell(props: ShellProps) {
  const { connection, session } = props;
  // Pages read anew with a new `Api`, and keep what the user has typed.
  const api = useMemo(() => new Api(connection, session), [readableChangeCount()]);
  const isLoggedOut = session.isLoginNeeded && api.user === null;
  return (
    <storeOptionContext.Provider value={connection.storeOption}>
      {isLoggedOut ? <ConnectionStatus connection={connection} /> : <Pages {...props} api={api} />}
      {session.isLoginNeeded && <LoginDialog api={api} connection={connection} session={session} />}
    </storeOptionContext.Provider>
  );
}

/** What all pages have around them: navigation, the user, and the choice of colours. */
function Pages({ api, connection, session, theme }: ShellProps & { readonly api: Api }) {
  useRights(api);
  const { page: name, query } = currentLocation();
  const page = pages.find((each) => each.name === name) ?? pages[0];
  const main = useRef<HTMLElement>(null);
  useEffect(() => {
    document.title = `${page.title} - Quorate`;
    // A click on a link leaves the focus there. Who reads the page begins at its top.
    if (name !== '') main.current?.focus({ preventScroll: true });
  }, [page]);
  const skip = (event: Event): void => {
    event.preventDefault(); // The hash of the address is for pages.
    main.current?.focus();
  };
  return (
    <>
      <a class="skip" href="#content" onClick={skip}>
        Skip to the content
      </a>
      <header>
        <span class="product">Quorate</span>
        <nav aria-label="Pages">
          {pages
            .filter((each) => each.isOffered?.() ?? true)
            .map((each) => (
              <a
                key={each.name}
                href={addressOf(each.name)}
                aria-current={each === page ? 'page' : undefined}
              >
                {each.title}
              </a>
            ))}
        </nav>
        <div class="settings">
          {connection.hasLogins && <UserStatus session={session} />}
          <ColourChoice theme={theme} />
        </div>
      </header>
      <ConnectionStatus connection={connection} />
      <main class={connection.silentSinceMs === null ? '' : 'stale'} id="content" ref={main} tabIndex={-1}>
        <h1>{page.title}</h1>
        <PageFrame key={page.name} page={page} api={api} query={query} />
      </main>
    </>
  );
}

/** Draws the page. If it has a fault, the rest of the console still works. */
function PageFrame({ page, ...props }: PageProps & { readonly page: Page }) {
  const [fault] = useErrorBoundary();
  if (fault !== undefined) return <Notice title="This page has a fault" error={fault} />;
  return <page.view {...props} />;
}

function UserStatus({ session }: Pick<ShellProps, 'session'>) {
  if (session.user === null || session.token === null) return null;
  return (
    <>
      <span>
        Logged in as{' '}
        <strong>
          <Name text={session.user} />
        </strong>
      </span>
      <Button onClick={() => mayLeave() && session.logOut()}>Log out</Button>
    </>
  );
}

function ColourChoice({ theme }: Pick<ShellProps, 'theme'>) {
  return (
    <select
      aria-label="Colours"
      value={theme.scheme}
      onChange={({ currentTarget }) => {
        theme.scheme = currentTarget.value as ColourScheme;
      }}
    >
      {colourSchemes.map((scheme) => (
        <option key={scheme} value={scheme}>
          {scheme[0]?.toUpperCase() + scheme.slice(1)}
        </option>
      ))}
    </select>
  );
}
