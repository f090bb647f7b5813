import type { MemberReport } from '../../api/cluster-report.ts';
import { Name } from '../../components/name.tsx';
import { nameOf } from './quorum.ts';

type OtherConsolesProps = { readonly title: string; readonly members: readonly MemberReport[] };

/** Links to the consoles of these members. */
export function OtherConsoles({ title, members }: OtherConsolesProps) {
  const others = members.filter(({ clientUrls }) => clientUrls.length > 0);
  if (others.length === 0) return null;
  return (
    <p>
      {title}
      {others.map((member) => (
        <span key={member.id}>
          {' '}
          <a href={`${member.clientUrls[0]}/console/`}>
            <Name text={nameOf(member)} />
          </a>
        </span>
      ))}
    </p>
  );
}
