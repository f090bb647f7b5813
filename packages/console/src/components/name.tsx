import { shownName } from './shown-name.ts';

/** Shows `shownName`. Letters that run from right to left do not reorder the text around it. */
export function Name({ text }: { readonly text: string }) {
  return <bdi>{shownName(text)}</bdi>;
}
