/** packages/protocol/proto/quorate/v1/reports.proto explains the fields. */
export type Setting = { readonly name: string; readonly effect: string; readonly argument: string };

type Configured = { readonly name: string; readonly settings: readonly Setting[] };

/** Names each option in which members differ. A member whose release does not report an option is left out for it. */
export function settingDifferences(
  members: readonly Configured[],
): readonly { readonly text: string; readonly advice: string }[] {
  const compared = members.flatMap(({ name: member, settings }) =>
    settings.filter(({ effect }) => effect !== '').map((setting) => ({ ...setting, member })),
  );
  return [...Map.groupBy(compared, ({ name }) => name)].flatMap(([option, values]) => {
    const parties = [...Map.groupBy(values, ({ effect }) => effect)].map(
      ([effect, group]) => `${group.map(({ member }) => member).join(', ')}: ${effect}`,
    );
    if (parties.length === 1) return [];
    return {
      text: `--${option} differs (${parties.join('; ')})`,
      advice:
        'Give all members the same options, and the same content in the files that these name. Each member enforces only its own.',
    };
  });
}
