type ForceChoiceProps = { readonly isForced: boolean; readonly onChange: (isForced: boolean) => void };

/** The way on after a conflict, if a program writes faster than a person can look. */
export function ForceChoice({ isForced, onChange }: ForceChoiceProps) {
  return (
    <label class="check">
      <input type="checkbox" checked={isForced} onChange={() => onChange(!isForced)} />
      Go on even if there are more changes, which I will not see
    </label>
  );
}
