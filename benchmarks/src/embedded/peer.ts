// A process with an embedded member and no other work. Its argument is the JSON of the member's options. It answers each message of
// its parent with whether it leads, and closes the member at SIGTERM.
import { openMember } from 'quorate';

process.on('disconnect', () => process.exit());
const member = await openMember(JSON.parse(process.argv[2] ?? ''));
process.once('SIGTERM', () => void member.close().then(() => process.exit()));
await member.ready;
process.on('message', () => process.send?.(member.isLeader));
