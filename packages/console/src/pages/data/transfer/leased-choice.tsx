type LeasedChoiceProps = {
  /** Which keys they are, such as "the 3 keys". */
  readonly keys: string;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
};

/** Lets the user ask for the keys of leases whose end a file does not tell, which are left out otherwise. */
export function LeasedChoice({ keys, isChecked, onChange }: LeasedChoiceProps) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={isChecked}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      Include {keys} of granted leases, such as locks. Nobody renews the new keys, so they expire
    </label>
  );
}
