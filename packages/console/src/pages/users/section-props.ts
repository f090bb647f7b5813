import type { Method } from '../../api/method.ts';
import type { Directory } from './users-api.ts';

export type SectionProps = {
  readonly directory: Directory;
  /** Calls a method, and has the page read the users and roles anew. */
  readonly change: <Request>(method: Method<Request, object>, request: Request) => Promise<void>;
  /** Reads the users and roles as they are now. */
  readonly read: () => Promise<Directory>;
  /** While a dialog is open, `directory` stays as it was. */
  readonly setAsking: (isAsking: boolean) => void;
};
