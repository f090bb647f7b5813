/**
 * A double click counts as one click, and an Enter key that is held down as one press. The answer to the first click can
 * put a warning and another button under the pointer, and the second click would confirm what nobody has read.
 */
export function ignoreRepeatedPresses(): void {
  const ignore = (event: Event): void => {
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener('click', (event) => event.detail > 1 && ignore(event), { capture: true });
  addEventListener('keydown', (event) => {
    if (event.repeat && event.key === 'Enter' && !(event.target instanceof HTMLTextAreaElement))
      ignore(event);
  });
}
