/** Panels of auditors, for the audit of a job's lease and for the dispute of a data lease's round. */
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Books } from '../books.ts';
import type { Finding, Seat } from '../entries.ts';
import type { MarketParameters } from '../parameters.ts';

/**
 * A draw waits for the beacon's open round, for its own round, and for one more round if all members were silent in its
 * own.
 */
const roundsUntilDraw = 3;

/** The last block in which the beacon may draw auditors for an audit or dispute that begins now. */
export const drawDeadline = ({ height, parameters }: Books): number =>
  height + roundsUntilDraw * (parameters.beaconBlocks + 1);

/**
 * Engages the next panel of the drawn auditors. An auditor that has withdrawn its stake since the draw is skipped,
 * because it would risk nothing.
 */
export function seatNextPanel(
  books: Books,
  job: Digest,
  drawnAuditors: readonly string[],
  seats: readonly Seat[],
): Seat[] {
  const newSeats = drawnAuditors
    .filter((account) => !seats.some((seat) => seat.account === account))
    .map((account) => ({ ...books.member(account), account }))
    .filter(({ role, stake }) => role === 'auditor' && stake !== 0)
    .slice(0, books.parameters.panel)
    .map(({ account, node }) => ({ account, node, finding: null }));

  for (const { account } of newSeats) books.engage(account, job, 0);
  return newSeats;
}

/** The accounts of the seats that have one of these findings. */
export const auditorsWith = (seats: readonly Seat[], ...findings: readonly (Finding | null)[]): string[] =>
  seats.filter(({ finding }) => findings.includes(finding)).map(({ account }) => account);

/**
 * The findings for the audited party, less the findings against it. An auditor that has lost its dispute counts for the
 * audited party.
 */
export const leadOf = (seats: readonly Seat[]): number =>
  auditorsWith(seats, 'sound', 'disputed').length - auditorsWith(seats, 'unavailable').length;

/** The verdict after the last panel. One auditor alone cannot take a stake, unless panels have one seat. */
export const isWithheld = (seats: readonly Seat[], { panel }: MarketParameters): boolean =>
  leadOf(seats) <= -Math.min(2, panel);
