import { printable } from '@quorate/text/printable';
import type { Field } from './protobuf.ts';

/** The fields of a protobuf message, and of the messages in it. */
export function FieldList({ fields }: { readonly fields: readonly Field[] }) {
  return (
    <ul class="fields">
      {fields.map((field, index) => (
        // Fields have no names, and the same number may come again.
        // oxlint-disable-next-line no-array-index-key -- their indexes are all that tells them apart
        <li key={index}>
          <span class="field-number">{field.number}</span> <span class="muted">{field.type}</span>{' '}
          {Array.isArray(field.value) ? (
            <FieldList fields={field.value as readonly Field[]} />
          ) : (
            shownValue(field.value as Exclude<Field['value'], readonly Field[]>)
          )}
        </li>
      ))}
    </ul>
  );
}

function shownValue(value: bigint | string | Uint8Array): string {
  if (typeof value === 'string') return JSON.stringify(value);
  return typeof value === 'bigint' ? String(value) : printable(value);
}
