import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { membersOf } from '@quorate/raft';
import type { Picture } from '../picture/picture.ts';
import type { Action } from '../simulation/action.ts';
import { membersMax } from '../simulation/scenario.ts';

type MemberRole = 'voter' | 'learner' | 'none';

/** Chooses a new configuration. More than one new voter leads through a joint configuration. */
export function MembersForm({
  picture,
  act,
}: {
  readonly picture: Picture;
  readonly act: (action: Action) => void;
}): JSX.Element {
  const [changes, setChanges] = useState<ReadonlyMap<number, MemberRole>>(new Map());
  const { configuration } = picture;
  const numbers = Array.from({ length: membersMax }, (_, position) => position + 1);
  const currentPlace = (number: number): MemberRole => {
    const isVoter = configuration.voters.map(Number).includes(number);
    return isVoter ? 'voter' : membersOf(configuration).map(Number).includes(number) ? 'learner' : 'none';
  };
  const placeOf = (number: number): MemberRole => changes.get(number) ?? currentPlace(number);
  const propose = (event: Event): void => {
    event.preventDefault();
    act({
      type: 'change-members',
      voters: numbers.filter((number) => placeOf(number) === 'voter'),
      learners: numbers.filter((number) => placeOf(number) === 'learner'),
    });
    setChanges(new Map());
  };
  const isChanged = numbers.some((number) => placeOf(number) !== currentPlace(number));
  const hasVoters = numbers.some((number) => placeOf(number) === 'voter');
  return (
    <details class="panel members-form">
      <summary>Change the members</summary>
      <p class="quiet">
        Learners get the log and have no vote. To change several voters at once takes a joint configuration.
      </p>
      <form onSubmit={propose}>
        {numbers.map((number) => (
          <label key={number}>
            n{number}{' '}
            <select
              value={placeOf(number)}
              onChange={(event) =>
                setChanges(new Map(changes).set(number, event.currentTarget.value as MemberRole))
              }
            >
              <option value="voter">voter</option>
              <option value="learner">learner</option>
              <option value="none">no member</option>
            </select>
          </label>
        ))}
        <button type="submit" disabled={!isChanged || !hasVoters}>
          Ask the leader
        </button>
      </form>
    </details>
  );
}
