/** Makes the `onSubmit` of a form, which keeps the browser from loading another page. */
export function submitted(work: (form: HTMLFormElement) => unknown) {
  return (event: Event & { readonly currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    void work(event.currentTarget);
  };
}
