/**
 * The parameters of a market. They keep their genesis values, because the genesis is where cheating is checked to be a
 * loss.
 */
import { wholeBps } from '../chain/ledger/amounts.ts';

const count = (usual: number, min: number, max: number, about: string) => ({ usual, min, max, about });
const blocks = (usual: number, about: string) => count(usual, 1, 1_000_000, about);
const tokens = (usual: number, min: number, about: string) => count(usual, min, Number.MAX_SAFE_INTEGER, about);
const share = (usual: number, about: string) => count(usual, 0, wholeBps, `${about}, in basis points.`);

/** The version of the rules that a new market gets. */
export const newestMarketRules = 5;

export const segmentsMax = 64;
export const samplesMax = 8;
export const gasMax = 0x7fff_ffff;

export const marketParameterRules = {
  auditRateBps: share(50, 'The share of leases that are audited'),
  probationLeases: count(2, 0, 1_000, "A worker's leases are all audited until this many have been paid."),
  segments: count(8, 1, segmentsMax, 'A worker commits to the checkpoints between this many segments of its lease.'),
  samples: count(8, 1, samplesMax, 'Segments that an audit checks.'),
  panel: count(2, 1, 5, 'Auditors of one audit. One that is honest suffices to convict a worker.'),
  beaconMembers: count(
    3,
    1,
    16,
    'How many auditors at least, those with the most stake, give a secret to a round of the beacon.',
  ),
  stakeBps: count(3_000_000, 0, 10_000 * wholeBps, 'The stake that a lease locks, in basis points of its pay.'),
  bountyBps: share(2_500, 'The share of slashed stake that the winner of a dispute gets'),
  silenceBps: share(
    1_000,
    "What a worker loses if it falls silent before an audit is due, as a share of the lease's pay",
  ),
  auditPayBps: count(
    wholeBps,
    0,
    4 * wholeBps,
    "What an auditor earns for an audit, in basis points of the lease's pay.",
  ),
  auditorSlashBps: share(
    2_000,
    "The share of its stake that an auditor loses for a false attestation, up to the lease's stake, and at most as a fine",
  ),
  auditorSilenceBps: share(
    50,
    'The share of its stake that an auditor loses if it misses an audit or a round of the beacon',
  ),
  beaconPay: tokens(1, 0, 'What the treasury pays for a secret of the beacon, as far as it has tokens.'),
  depositBps: share(1_000, "The deposit of a dispute, as a share of the lease's pay"),
  depositMin: tokens(
    200,
    0,
    "The least deposit of a dispute. Half of it should cover the defender's transaction fees. For a job it grows in proportion to a witnessBytesMax above 262144.",
  ),
  workerStakeMin: tokens(1_000, 1, 'The least stake of a worker.'),
  auditorStakeMin: tokens(10_000, 1, 'The least stake of an auditor.'),
  reputationWeight: count(
    1,
    0,
    100,
    "A full reputation multiplies a worker's chance of an offer by one more than this.",
  ),
  newcomerSpeed: count(
    10_000_000,
    1,
    gasMax,
    'The gas per block that the ledger assumes for a worker that it has not measured.',
  ),
  stepGasMax: count(20_000_000, 1, gasMax, 'The most gas of one step, which the ledger may have to run as referee.'),
  gasPerUnit: count(10_000_000, 1, gasMax, 'The gas of one unit of work, in which prices are given.'),
  baseFee: tokens(8, 0, 'The first and the least base fee: the tokens that funding burns for each unit of work.'),
  unitsTarget: count(
    100_000,
    1,
    gasMax,
    'Units funded in a block at which the base fee stays. A block takes twice as many at most.',
  ),
  failuresMax: count(8, 1, 64, 'A job fails when this many of its leases have ended unpaid.'),
  draftBlocks: blocks(200, 'Blocks within which a draft must be funded.'),
  offerBlocks: blocks(50, 'Blocks within which a worker must answer an offer.'),
  leaseBlocks: blocks(
    200,
    'Blocks within which a worker must commit. A lease has the steps that its worker does in half of them.',
  ),
  beaconBlocks: blocks(30, 'Blocks within which the members of the beacon must give their secrets.'),
  moveBlocks: blocks(100, 'Blocks within which a worker must reveal, and a party to a dispute must make its move.'),
  reviewBlocks: blocks(100, 'Blocks for audits and disputes, on top of as many as the lease took.'),
  sweepBlocks: count(
    32,
    1,
    1_024,
    'Once in this many blocks the ledger claims each overdue job, and deletes each ended one.',
  ),
  leaveBlocks: blocks(1_000, 'Blocks after which a member that has left may withdraw its stake.'),
  ticketTries: count(16, 1, gasMax, "Tries that a worker's ticket takes on average while few workers join."),
  admissionBlocks: blocks(10, 'Tickets get harder while more than one worker joins in this many blocks.'),
  admissionHalfLife: blocks(
    160,
    'Tickets get twice as hard when admissions are this many blocks ahead of that schedule.',
  ),
  ticketBlocks: blocks(500, 'Tickets get a new seed at each multiple of this height. The seed before it stays valid.'),
  assumedCostBps: share(
    10_000,
    'For the check that cheating is a loss: what the work costs at most, as a share of its pay',
  ),
  assumedColludingBps: share(
    2_000,
    "For the same check: the share of the auditors' stake that colludes, does not check, or is down",
  ),
  assumedWithholders: count(
    1,
    0,
    15,
    'For the same check: members of the beacon that withhold their secrets when it helps a cheater.',
  ),
} as const;

export type MarketParameterName = keyof typeof marketParameterRules;

/** The parameters that version 2 of the rules adds. */
export const checkingParameterRules = {
  plantRateBps: share(wholeBps, 'From rules 2 on: the share of audits in which the worker must plant an error'),
  fineBps: count(
    4 * wholeBps,
    0,
    100 * wholeBps,
    "From rules 2 on: what an auditor loses for a wrong finding, in basis points of the lease's pay.",
  ),
} as const;

/** The defaults that version 2 of the rules adds or changes. */
export const rules2Defaults = {
  auditRateBps: 1_000,
  stakeBps: 30 * wholeBps,
  plantRateBps: checkingParameterRules.plantRateBps.usual,
  fineBps: checkingParameterRules.fineBps.usual,
} as const;

/**
 * The bytes of a witness: the least and the most that a genesis may allow, and the limit before version 5 of the rules.
 */
export const witnessBounds = { least: 16 * 1024, most: 1024 * 1024, beforeRules5: 256 * 1024 } as const;

/** The parameter that version 5 of the rules adds. */
export const witnessParameterRule = count(
  witnessBounds.most,
  witnessBounds.least,
  witnessBounds.most,
  "From rules 5 on: the most bytes of a dispute's witness, which holds a job's contract, its model and one batch. " +
    "The time for a witness's upload and the least deposit of a dispute grow with it.",
);

export type CheckingParameters = {
  readonly rules: 1 | 2 | 3 | 4 | 5;
  readonly plantRateBps: number;
  readonly fineBps: number;
};

/** A market has no parameter of later rules than its own, so stored chains keep their state roots. */
export type MarketParameters = { readonly [Name in MarketParameterName]: number } & Partial<CheckingParameters> & {
    readonly witnessBytesMax?: number;
  };

/** Whether a market has all that version 2 of the rules adds. Later versions include it. */
export const hasRules2 = (parameters: MarketParameters): parameters is MarketParameters & CheckingParameters =>
  (parameters.rules ?? 1) >= 2;

/** Whether sponsors take turns. Governance can switch that on, so only the ledger's own parameters tell. */
export const hasRules3 = (parameters: MarketParameters): boolean => (parameters.rules ?? 1) >= 3;

/**
 * Whether a market has all that version 4 of the rules adds. Only a genesis chooses that version, so a party may ask
 * its genesis.
 */
export const hasRules4 = (parameters: Pick<MarketParameters, 'rules'>): boolean => (parameters.rules ?? 1) >= 4;

/**
 * Whether a market has all that version 5 of the rules adds. Only a genesis chooses that version, and only it has the
 * parameter.
 */
export const hasRules5 = (
  parameters: MarketParameters,
): parameters is MarketParameters & { readonly witnessBytesMax: number } => parameters.witnessBytesMax !== undefined;

/** What to tell a user who asks an earlier chain for `feature`, such as "the stake of an owner". */
export const needsRules4 = (feature: string): string =>
  `${feature} needs rules 4 of the market, and this chain keeps the earlier rules of its genesis: found a new chain with \`orrery chain init --market\`, or raise \`ledger.market.rules\` in a scenario`;

export const marketParameterNames = Object.keys(marketParameterRules) as readonly MarketParameterName[];
