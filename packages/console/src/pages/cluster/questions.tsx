import { type ComponentChildren, createContext } from 'preact';
import { useContext, useState } from 'preact/hooks';
import type { ClusterReport } from '../../api/cluster-report.ts';

/** Draws a dialog. Its closure has what the user saw, and `now` is the latest report. */
type Question = (props: { readonly now: ClusterReport; readonly onClose: () => void }) => ComponentChildren;

const askContext = createContext<(question: Question) => void>(() => undefined);

/** Returns the function that opens a dialog. */
export function useAsk(): (question: Question) => void {
  return useContext(askContext);
}

type QuestionsProps = { readonly report: ClusterReport; readonly children: ComponentChildren };

/** Holds the open dialog of the page, so that it stays when a report removes the row or alarm that opened it. */
export function Questions({ report, children }: QuestionsProps) {
  const [open, setOpen] = useState<{ readonly question: Question } | null>(null);
  return (
    <askContext.Provider value={(question) => setOpen({ question })}>
      {children}
      {open?.question({ now: report, onClose: () => setOpen((shown) => (shown === open ? null : shown)) })}
    </askContext.Provider>
  );
}

/** Says what has changed since a dialog opened. Nothing if `text` is false. */
export function Changed({ text }: { readonly text: string | false }) {
  return (
    text !== false && (
      <p class="notice" role="status">
        Since this dialog opened: {text}
      </p>
    )
  );
}
