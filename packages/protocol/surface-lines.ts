import type { EnumDescriptor, MessageDescriptor } from './descriptors.ts';
import { readDescriptors } from './generate.ts';

/**
 * What the .proto files declare, for the list of the public surface. The name of a field is its name in the JSON gateway,
 * and its number is on the wire and on disks.
 */
export function surfaceLines(): string[] {
  return readDescriptors().file.flatMap((file) => [
    ...scopeLines(file.package, file.messageType, file.enumType),
    ...(file.service ?? []).flatMap(({ name, method }) =>
      method.map(
        (each) => `proto ${file.package}.${name}/${each.name}: ${each.inputType} to ${each.outputType}`,
      ),
    ),
  ]);
}

function scopeLines(
  scope: string,
  messages: readonly MessageDescriptor[] = [],
  enums: readonly EnumDescriptor[] = [],
): string[] {
  return [
    ...enums.flatMap(({ name, value }) =>
      value.map((each) => `proto ${scope}.${name}.${each.name}: ${each.number}`),
    ),
    ...messages.flatMap(({ name, field = [], nestedType, enumType }) => [
      ...field.map(({ name: fieldName, number, label, type, typeName }) => {
        const kind = typeName ?? type.replace('TYPE_', '').toLowerCase();
        return `proto ${scope}.${name}.${fieldName}: ${number} ${label === 'LABEL_REPEATED' ? 'repeated ' : ''}${kind}`;
      }),
      ...scopeLines(`${scope}.${name}`, nestedType, enumType),
    ]),
  ];
}
