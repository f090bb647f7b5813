import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';

type DialogProps = {
  readonly title: string;
  readonly children: ComponentChildren;
  /** Called when the user presses Escape. Without it, the dialog stays. */
  readonly onClose?: () => void;
};

/** A dialog above the page, which cannot be used meanwhile. It is open as long as it is drawn, and then returns the focus. */
export function Dialog({ title, children, onClose }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const element = dialog.current;
    const opener = document.activeElement;
    element?.showModal();
    return () => {
      element?.close();
      // The same drawing may still remove the opener, or enable it.
      queueMicrotask(() => returnFocus(opener));
    };
  }, []);
  // A browser closes a dialog at the second Escape, whatever the page answers.
  const reopen = (): void => {
    if (dialog.current?.isConnected === true && !dialog.current.open) dialog.current.showModal();
  };
  // Escape would otherwise also reach a dialog below this one.
  const keepOpen = (event: KeyboardEvent): void => {
    if (event.key === 'Escape' && onClose === undefined) event.preventDefault();
  };
  const cancel = (event: Event): void => {
    event.preventDefault();
    onClose?.();
  };
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onCancel={cancel} onClose={reopen} onKeyDown={keepOpen}>
      <h2 id={titleId}>{title}</h2>
      {children}
    </dialog>
  );
}

/** Unless the page has put the focus elsewhere, gives it to the opener, or to the page if the opener is gone. */
function returnFocus(opener: Element | null): void {
  focusIfLost(opener);
  // The opener may go later, when the page has read the change. The observer ends once the focus has left it.
  const follow = (): void => {
    if (document.activeElement === opener && opener !== document.body) return;
    observer.disconnect();
    focusIfLost(document.querySelector('main'));
  };
  const observer = new MutationObserver(follow);
  observer.observe(document.body, { childList: true, subtree: true });
  follow();
}

function focusIfLost(element: Element | null): void {
  if (document.activeElement === document.body && element instanceof HTMLElement)
    element.focus({ preventScroll: true });
}
