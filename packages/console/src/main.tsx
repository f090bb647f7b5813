import { render } from 'preact';
import { Connection } from './api/connection.ts';
import { forgetRights } from './api/rights.ts';
import { Session } from './api/session.ts';
import { setViewer } from './navigation/location.ts';
import { ignoreRepeatedPresses } from './shell/repeated-presses.ts';
import { Shell } from './shell/shell.tsx';
import { Theme } from './shell/theme.ts';

const session = new Session(sessionStorage, localStorage);
// The page may be served under another path by a proxy, with the API beside it.
const connection = new Connection(new URL('../', document.baseURI));
const theme = new Theme(localStorage);

/** Draws the console from nothing, now and after each logout or change of user, so that no component keeps any state. */
function start(root: HTMLElement): void {
  render(null, root);
  forgetRights(session.user);
  setViewer(session.user);
  session.ended.addEventListener('abort', () => start(root));
  render(<Shell connection={connection} session={session} theme={theme} />, root);
}

// "Back" can revive a page whose user has since logged out. Its address must be cleared before the reload takes it.
addEventListener('pageshow', ({ persisted }) => {
  session.followOtherTabs();
  if (persisted) location.reload();
});
addEventListener('storage', () => session.followOtherTabs());
ignoreRepeatedPresses();
const root = document.getElementById('console');
if (root === null) throw new Error('index.html has no element for the console');
start(root);
