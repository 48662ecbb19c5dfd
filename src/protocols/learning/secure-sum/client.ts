/**
 * The client of a secure sum, as acts of its vault. It assumes that the server lies, and keeps three rules:
 *
 * 1. It masks one vector in a round, also across restarts. A second vector could enter a second sum, and the
 *    difference would reveal it.
 * 2. It signs one list of survivors for that vector.
 * 3. It reveals shares only for that list, and only if a quorum signed it (the consistency round of Bonawitz et al.,
 *    CCS 2017).
 *
 * messages.ts lists the five steps of a sum. An *advert* is a client's signed public keys and the digest of its seed. A
 * *seat* is a client's index in its group (rules.ts).
 *
 * Masks and their secrets stay in memory, so a client that restarts drops out of the sum. Under `threshold: present`,
 * the session is also on disk once the client can mask. After a restart, it may then mask the very same vector again,
 * which gives the same bytes and so reveals nothing new.
 */
import { ActRefused, defineAct, type ActContext } from '../../../crypto/acts.ts';
import { signatureBytes } from '../../../crypto/identity.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import { assert } from '../../../kernel/assert.ts';
import { encode } from '../../../kernel/codec.ts';
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  advertBytes,
  contextOf,
  digestOfSum,
  isSignedAdvert,
  readAdvert,
  readSumBody,
  readSeatTable,
  maskingSchemeOf,
  sealedShareBytes,
  survivorsStatement,
  writeAdvert,
} from './bodies.ts';
import type { SumAsked, SumStep } from './messages.ts';
import type { SecureSumOptions } from './options.ts';
import { formSumGroups, shareHoldersOf, isSumQuorum, type SumGroup, type Sum } from './rules.ts';
import type { BySeat, Commitment, Secrets } from './scheme.ts';
import { bytesOfWords } from './words.ts';

/** The reasons for which a client refuses, each in words. */
export const sumRefusals = {
  malformedRequest: 'the request is malformed',
  foreignSum: 'the sum has another length, lacks this worker, or names nodes of another role',
  staleSum: 'this worker has joined a later sum',
  unknownSum: 'this worker has no keys for the sum, as after a restart',
  alreadyMasked: 'this worker has masked an update in this round already',
  earlierTraining: 'this worker has taken part in a later training',
  outOfOrder: 'an earlier step of the sum is missing',
  changedRequest: 'the server asked for one step in two different ways',
  belowThreshold: 'fewer workers than the threshold are left',
  badKeys: 'keys of a neighbour are invalid or not signed by it',
  badShare: 'a share does not fit its dealer',
  unknownSurvivor: 'the list of survivors lacks this worker, or names one that dealt no share',
  inconsistentSurvivors: 'too few workers signed the same list of survivors',
} as const;

function refuse(reason: keyof typeof sumRefusals): never {
  throw new ActRefused(reason);
}

const handles = {
  session: 'secure-sum/session',
  savedSession: 'secure-sum/saved-session',
  lastMasked: 'secure-sum/last-masked',
  training: 'secure-sum/training',
} as const;

/** A backup must not hold this entry, because a restored client could sign a second list of survivors with it. */
export const savedSessionHandle = handles.savedSession;

/**
 * The vault entry of a client that was restored from a backup. The client may have masked any round since the backup,
 * so it refuses all rounds, unless its sums follow the clients that are present (`lastMaskedRound`).
 */
export const everyRoundMasked = { [handles.lastMasked]: Number.MAX_SAFE_INTEGER } as const;

/** `receivingKey` opens the share that this neighbour deals. */
type Neighbour = Commitment & { readonly seat: number; readonly receivingKey: Uint8Array };

/** `Body` is a reference to a blob in memory, and the blob's bytes on disk. */
type Session<Body = BlobRef> = {
  readonly options: SecureSumOptions;
  readonly sum: Sum;
  readonly group: SumGroup;
  readonly seat: number;
  /** Null once the client will mask no more. */
  readonly secrets: (Secrets & { readonly cipherSecret: Uint8Array }) | null;
  /** The answer to each step so far, so that a repeated request gets the same answer. */
  readonly answered: { readonly [step in SumStep]?: { readonly request: Body; readonly answer: Body } };
  /** The hash of the sum and of the group's adverts. Keys and signatures are bound to it, which prevents replays. */
  readonly context?: Uint8Array;
  /** The holders that published keys; after `deliver`, only the holders that also dealt. This client is among them. */
  readonly neighbours?: readonly Neighbour[];
  /** Set once a vector is masked and the secrets are kept: the hash of that vector. */
  readonly vectorDigest?: Uint8Array;
  readonly survivors?: readonly number[];
};

function convertBodies<From, To>(session: Session<From>, convert: (body: From) => To): Session<To> {
  const answered = Object.entries(session.answered).map(([step, { request, answer }]) => [
    step,
    { request: convert(request), answer: convert(answer) },
  ]);
  return { ...session, answered: Object.fromEntries(answered) };
}

function loadSession(vault: ActContext): Session | undefined {
  const session = vault.get(handles.session) as Session | undefined;
  if (session !== undefined) return session;
  const saved = vault.get(handles.savedSession) as Session<Uint8Array> | undefined;
  return saved && convertBodies(saved, (bytes) => vault.blobs.write(bytes));
}

function storeSession(vault: ActContext, session: Session): void {
  vault.put(handles.session, session, 'memory');
  // Before `deliver`, the server can begin another attempt. The answer to `unmask` can be computed again.
  const { deliver, unmask } = session.answered;
  if (session.options.followsPresent !== true || deliver === undefined || unmask !== undefined) return;
  const saved = convertBodies(session, (ref) => vault.blobs.read(ref));
  vault.put(handles.savedSession, saved, 'disk');
}

/**
 * The last round in which this client has masked a vector. A restored client does not know it. Under `threshold:
 * present` it takes part all the same: a second vector tells a lying server no more than one model in two rounds does.
 */
function lastMaskedRound(vault: ActContext, options: SecureSumOptions | undefined): number {
  const round = (vault.get(handles.lastMasked) ?? -1) as number;
  return options?.followsPresent === true && round === everyRoundMasked[handles.lastMasked] ? -1 : round;
}

type ClientStepResult = { readonly session: Session; readonly answer: Uint8Array };

export type SumClientInput = {
  readonly options: SecureSumOptions;
  readonly self: NodeId;
  /** The number of words in this client's vector. */
  readonly length: number;
  readonly request: SumAsked;
  /** The number of the training, in a network that has several. It comes from the node, never from the server. */
  readonly training?: number;
};

const noBytes = new Uint8Array(0);
/** A constant nonce is safe, because each key encrypts only one share. */
const nonce = new Uint8Array(12);

/**
 * Enters a training. A later training counts its rounds from 1 again. An earlier training is refused from then on, so
 * no round is masked twice.
 */
function enterTraining(training: number, options: SecureSumOptions, vault: ActContext): void {
  const latestTraining = (vault.get(handles.training) ?? 1) as number;
  if (training < latestTraining) refuse('earlierTraining');
  // A client restored from a backup may already have masked in this training, so it must keep refusing all rounds.
  if (training === latestTraining || lastMaskedRound(vault, options) === everyRoundMasked[handles.lastMasked]) return;
  vault.put(handles.training, training, 'disk');
  vault.forget(handles.lastMasked);
  vault.forget(handles.savedSession);
}

function advertise({ options, self, length, request }: SumClientInput, vault: ActContext): ClientStepResult {
  const sum = readSumBody(vault.blobs.read(request.body));
  if (sum?.round !== request.round || sum.attempt !== request.attempt) refuse('malformedRequest');
  const role = parseNodeId(self)?.role;
  const group = formSumGroups(options, sum).find(({ members }) => members.includes(self));
  if (
    group === undefined ||
    sum.length !== length ||
    sum.clients.some((client) => parseNodeId(client)?.role !== role)
  ) {
    refuse('foreignSum');
  }
  if (sum.round <= lastMaskedRound(vault, options)) refuse('alreadyMasked');
  if (!isSumQuorum(group, [...group.members.keys()])) refuse('belowThreshold');
  const { primitives } = vault;
  const seed = vault.random(keyBytes);
  const maskSecret = vault.random(keyBytes);
  const cipherSecret = vault.random(keyBytes);
  const answer = writeAdvert(vault, digestOfSum(vault, options, sum), {
    cipherKey: primitives.publicKey(cipherSecret),
    maskKey: primitives.publicKey(maskSecret),
    seedDigest: primitives.hash('SHA256', seed),
  });
  const secrets = { seed, maskSecret, cipherSecret };
  return { session: { options, sum, group, seat: group.members.indexOf(self), secrets, answered: {} }, answer };
}

function deal(session: Session, request: Uint8Array, vault: ActContext): ClientStepResult {
  const { options, sum, group, seat, answered } = session;
  const { primitives } = vault;
  const secrets = session.secrets ?? refuse('outOfOrder');
  const adverts = readSeatTable(request, group, advertBytes) ?? refuse('malformedRequest');
  if (!equalBytes(adverts.get(seat) ?? noBytes, vault.blobs.read(answered.keys!.answer))) refuse('badKeys');
  if (!isSumQuorum(group, [...adverts.keys()])) refuse('belowThreshold');
  const sumDigest = digestOfSum(vault, options, sum);
  const context = contextOf(vault, sumDigest, request);
  const shares = maskingSchemeOf(options).deal(vault, group, seat, secrets);
  const neighbours: Neighbour[] = [];
  const sealedShares = shareHoldersOf(group, seat).flatMap((holder, index) => {
    const advert = adverts.get(holder);
    if (advert === undefined) return [];
    const { cipherKey, ...commitment } = readAdvert(advert);
    const sharedSecret =
      isSignedAdvert(vault, sumDigest, group.members[holder]!, advert) &&
      primitives.agree(secrets.cipherSecret, cipherKey);
    if (!sharedSecret) refuse('badKeys');
    // Each direction has its own key: `upwards` encrypts from the lower seat to the higher, and `downwards` back.
    const [upwards, downwards] = primitives.deriveKeys(
      'SHA256',
      context,
      sharedSecret,
      encode([seat, holder].sort((a, b) => a - b)),
      2,
    );
    neighbours.push({ ...commitment, seat: holder, receivingKey: holder <= seat ? upwards! : downwards! });
    return [primitives.seal('ChaChaPoly', seat <= holder ? upwards! : downwards!, nonce, noBytes, shares[index]!)];
  });
  return { session: { ...session, context, neighbours }, answer: concatBytes(...sealedShares) };
}

function openShares(
  { options, group, neighbours }: Session,
  request: Uint8Array,
  { primitives }: ActContext,
): BySeat<Uint8Array> {
  if (neighbours === undefined) refuse('outOfOrder');
  const sealedShares = readSeatTable(request, group, sealedShareBytes(options, group)) ?? refuse('malformedRequest');
  return new Map(
    Array.from(sealedShares, ([dealer, bytes]) => {
      const key = neighbours.find(({ seat }) => seat === dealer)?.receivingKey;
      return [dealer, (key && primitives.open('ChaChaPoly', key, nonce, noBytes, bytes)) ?? refuse('badShare')];
    }),
  );
}

/** The shares stay in their encrypted blob, because the shares of LightSecAgg are larger than the vector. */
function receive(session: Session, request: Uint8Array, vault: ActContext): ClientStepResult {
  const heldShares = openShares(session, request, vault);
  if (!heldShares.has(session.seat)) refuse('badShare');
  // With fewer dealers, a server could name all of them as dropped out, and so remove every pairwise mask.
  if (heldShares.size < session.group.sharesNeeded) refuse('belowThreshold');
  return {
    session: { ...session, neighbours: session.neighbours!.filter(({ seat }) => heldShares.has(seat)) },
    answer: noBytes,
  };
}

function confirm(session: Session, request: Uint8Array, vault: ActContext): ClientStepResult {
  const { group, seat, secrets, vectorDigest, context, neighbours } = session;
  if (secrets !== null && vectorDigest === undefined) refuse('outOfOrder');
  const survivors = [...(readSeatTable(request, group, 0) ?? refuse('malformedRequest')).keys()];
  if (!isSumQuorum(group, survivors)) refuse('belowThreshold');
  const isKnown = (holder: number): boolean =>
    !survivors.includes(holder) || neighbours!.some((neighbour) => neighbour.seat === holder);
  if (!survivors.includes(seat) || !shareHoldersOf(group, seat).every(isKnown)) refuse('unknownSurvivor');
  const answer = vault.signatures.sign(survivorsStatement(context!, survivors));
  return { session: { ...session, secrets: null, survivors }, answer };
}

function reveal(session: Session, request: Uint8Array, vault: ActContext): ClientStepResult {
  const { options, group, context, answered } = session;
  const survivors = session.survivors ?? refuse('outOfOrder');
  const statement = survivorsStatement(context!, survivors);
  const signers: number[] = [];
  for (const [seat, signature] of readSeatTable(request, group, signatureBytes) ?? refuse('malformedRequest')) {
    if (!survivors.includes(seat) || !vault.signatures.verify(group.members[seat]!, statement, signature)) continue;
    signers.push(seat);
    if (!isSumQuorum(group, signers)) continue;
    const heldShares = openShares(session, vault.blobs.read(answered.deliver!.request), vault);
    return { session, answer: maskingSchemeOf(options).reveal(group, heldShares, survivors) };
  }
  return refuse('inconsistentSurvivors');
}

const laterSteps = { shares: deal, deliver: receive, confirm, unmask: reveal } as const;

/**
 * What an answer reveals. `of` lists the clients whose shares the answer concerns. Only the `survivors` are in the sum.
 */
export type Revealed = {
  readonly of: readonly NodeId[];
  readonly survivors: readonly NodeId[];
  readonly threshold: number;
  readonly sharesNeeded: number;
};

export type ClientAnswer = { readonly body: BlobRef; readonly revealed?: Revealed };

function revealedBy({ group: { members, threshold, sharesNeeded }, neighbours, survivors }: Session): Revealed {
  return {
    of: neighbours!.map(({ seat }) => members[seat]!),
    survivors: survivors!.map((seat) => members[seat]!),
    threshold,
    sharesNeeded,
  };
}

export const answerSumRequest = defineAct('secure-sum/answer', (input: SumClientInput, vault): ClientAnswer => {
  const { round, attempt, step, body } = input.request;
  if (input.training !== undefined) enterTraining(input.training, input.options, vault);
  const knownSession = loadSession(vault);
  const order = knownSession === undefined ? 1 : round - knownSession.sum.round || attempt - knownSession.sum.attempt;
  // A server that was restored from a backup may ask anew for a round, and with a lower attempt.
  const isAskedAnew = order !== 0 && step === 'keys' && round === lastMaskedRound(vault, input.options);
  if (isAskedAnew && input.options.followsPresent === true) refuse('alreadyMasked');
  if (order < 0) refuse('staleSum');
  if (order > 0 && step !== 'keys') refuse('unknownSum');
  const earlierAnswer = order === 0 ? knownSession!.answered[step] : undefined;
  if (earlierAnswer?.request.blob === body.blob) return { body: earlierAnswer.answer };
  // Another leader may bring other signatures of the same list, which lead to the same answer.
  if (earlierAnswer !== undefined && step !== 'unmask') refuse('changedRequest');
  const { session, answer } =
    step === 'keys' ? advertise(input, vault) : laterSteps[step](knownSession!, vault.blobs.read(body), vault);
  const answerBlob = vault.blobs.write(answer);
  storeSession(vault, { ...session, answered: { ...session.answered, [step]: { request: body, answer: answerBlob } } });
  return step === 'unmask' ? { body: answerBlob, revealed: revealedBy(session) } : { body: answerBlob };
});

/**
 * Forgets the masked rounds. The owner of a stopped client calls for this, if its next training counts from round 1
 * again.
 */
export function forgetRounds(vault: ActContext): void {
  vault.forget(handles.lastMasked);
  vault.forget(handles.savedSession);
  vault.forget(handles.training);
}

/** The sum of a round for which this client can mask a vector now. Throws `ActRefused`. */
export function requireMaskableSum(vault: ActContext, round: number): Pick<Session, 'sum' | 'group'> {
  const session = loadSession(vault);
  const mayRepeat = session?.sum.round === round && session.vectorDigest !== undefined && session.secrets !== null;
  if (round <= lastMaskedRound(vault, session?.options) && !mayRepeat) refuse('alreadyMasked');
  return session?.sum.round === round && session.answered.deliver !== undefined ? session : refuse('unknownSum');
}

/**
 * Masks `vector` in place, within an act. The round is on disk before the result leaves the vault. Throws `ActRefused`.
 */
export function maskVector(vault: ActContext, round: number, vector: BigUint64Array): BlobRef {
  const session = requireMaskableSum(vault, round) as Session;
  const { options, group, seat, secrets, neighbours } = session;
  assert(vector.length === group.length, 'a vector has the length of its sum');
  const vectorDigest = options.followsPresent && vault.primitives.hash('SHA256', bytesOfWords(vector));
  if (session.vectorDigest !== undefined && !equalBytes(session.vectorDigest, vectorDigest!)) refuse('alreadyMasked');
  const neighboursBySeat = new Map(
    neighbours!.filter((neighbour) => neighbour.seat !== seat).map((neighbour) => [neighbour.seat, neighbour]),
  );
  if (!maskingSchemeOf(options).mask(vault.primitives, group, seat, secrets!, neighboursBySeat, vector)) {
    refuse('badKeys');
  }
  storeSession(vault, vectorDigest === undefined ? { ...session, secrets: null } : { ...session, vectorDigest });
  vault.put(handles.lastMasked, round, 'disk');
  return vault.blobs.write(bytesOfWords(vector));
}
