// What to do about a member that runs, and still gives no status.

export const waitingAdvice =
  'The member runs, and joins by itself as soon as the reason that it gives is gone. Its log has the details.';

export const secretAdvice =
  'Give all members and commands the same cluster secret file. After a missed step of a rotation, copy the current file to the member, which reads it within ten seconds.';
