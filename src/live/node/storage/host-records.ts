/** The keys of the records that systems keep beside a live actor's. Backups hold them; the actor never sees them. */

/** The list is part of the stored format: a further key would hide an actor's record of that name. */
export const hostKeys = ['orrery/provenance', 'orrery/best-model', 'orrery/training'] as const;

export const isHostRecord = (key: string): boolean => hostKeys.some((hostKey) => hostKey === key);

const likeHostKey = new RegExp(`^(?:${hostKeys.join('|')})\uFFFF*$`, 'u');

/** An actor may use the host's keys too. In the store, its records then have one more U+FFFF at the end of the key. */
export const storedKeyOf = (actorKey: string): string => (likeHostKey.test(actorKey) ? `${actorKey}\uFFFF` : actorKey);
export const actorKeyOf = (storedKey: string): string =>
  likeHostKey.test(storedKey) ? storedKey.slice(0, -1) : storedKey;
