/** A table of repeated visits, in which a third of the patients must be left out, each way in one column. */

/** How a column says that a patient may be used, and that they may not. */
export const objections = [
  { way: 'a refusal', column: 'consent', yes: 'yes', no: 'no' },
  { way: 'a withdrawal', column: 'withdrawn', yes: 'no', no: 'yes' },
  { way: 'a lapsed consent', column: 'consent_until', yes: '2090-01-01', no: '2020-01-01' },
] as const;

export type Objection = { readonly column: string; readonly yes: string; readonly no: string };

const patients = 60;
const visitsOfPatient = 3;

/** The rows of the patients who may be used. */
export const usableRows = ((2 * patients) / 3) * visitsOfPatient;

/** Matches every id and every name of the table. */
export const idsAndNames = /P-7\d{3}|Quist/u;

/**
 * A patient's `height` is theirs alone, and an objection stands only in their last visit. `secret` is added to the
 * heights of those who object, so it may change nothing that leaves the machine.
 */
export function writeVisits({ column, yes, no }: Objection, secret = 0, personColumn = 'patient_id'): string {
  const rows = Array.from({ length: patients * visitsOfPatient }, (_, row) => {
    const patient = row % patients;
    const objects = patient % 3 === 0;
    const isLastVisit = row >= patients * (visitsOfPatient - 1);
    const height = 130 + patient + (objects ? secret : 0);
    const answer = objects && isLastVisit ? no : yes;
    return `P-${7_000 + patient},Quist ${patient},${height},${patient % 2 === 0 ? 'well' : 'ill'},${answer}`;
  });
  return [`${personColumn},full_name,height,outcome,${column}`, ...rows].join('\n');
}
