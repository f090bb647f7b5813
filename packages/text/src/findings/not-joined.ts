const notJoined = 'the member has not joined its cluster yet: ';

/** The message with which a member that waits to join refuses calls. Programs look for it, so it never changes. */
export function notJoinedMessage(reason: string): string {
  return `quorate: ${notJoined}${reason}`;
}

/** The reason in a message that quotes such a refusal. Null for any other message. */
export function notJoinedReason(message: string): string | null {
  const at = message.indexOf(notJoined);
  return at === -1 ? null : message.slice(at + notJoined.length);
}
