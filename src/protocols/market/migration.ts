/** How the sections `requesters` and `owner` are read from a file that Orrery 0.5.0 or an earlier version has stored. */
import type { SectionMigration } from '../../authoring/protocols/sections/section-migration.ts';

/** `fixed` becomes `scaled`, which has the same prices. Posted jobs and open leases hold their own terms. */
export const requestersMigration: SectionMigration = {
  rewrite(written, tell) {
    const { result: _, ...kept } = written;
    if (kept['tuning'] !== 'fixed') return kept;
    tell('requesters.tuning: fixed is read as scaled, which learns more at the same price.');
    return { ...kept, tuning: 'scaled' };
  },
  withDefaults: (section, { isWritten }, edition) =>
    edition >= 6 || isWritten(['requesters', 'tuning']) ? section : { ...section, tuning: 'scaled' },
};

export const ownerMigration: SectionMigration = {
  rewrite({ result, counts, ...written }, tell) {
    if (counts === 'rows') {
      tell('owner.counts: rows is ignored, because it reveals how many rows a person has. Products count persons.');
    }
    return result === undefined ? written : { score: result === 'brief' ? 'off' : 'on', ...written };
  },
  // Before edition 5, only an owner with a policy scored. A node's settings may still add one, so `score` stays open.
  withDefaults: (section, _input, edition) => (edition >= 5 ? { score: 'on', ...section } : section),
};
