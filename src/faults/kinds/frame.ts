/** The fault `frame`, which decides what happens to a single frame that the scenario names by its identity. */
import * as Schema from 'effect/Schema';
import { DurationUs, described } from '../../authoring/protocols/schemas/quantities.ts';
import { readFrameIdentity } from '../../host/frames.ts';
import type { Micros } from '../../kernel/time.ts';
import { checkSpan, networkSpanUsMax } from '../bounds.ts';
import { defineFault, type FaultReader } from '../define.ts';
import type { NamedFrameVerdict } from '../faults.ts';

/**
 * Fixes the verdict on one frame, whose identity has the form of `frameIdentityText`. Link faults and random network
 * faults no longer apply to that frame, so the verdict `pass` delivers it once and unaltered. A partition still stops
 * the frame, and it still waits for held frames ahead of it. A scenario may name a frame that is never sent, because
 * shrinking leaves such names behind.
 */
export interface FrameEffect {
  readonly kind: 'frame';
  readonly frame: string;
  readonly verdict: NamedFrameVerdict;
  /** The length of a `delay`. It may also accompany another verdict that lets the frame arrive. */
  readonly delayUs?: Micros;
}

export const frame = defineFault({
  name: 'frame',
  schema: () =>
    Schema.Struct({
      identity: described(
        Schema.String,
        'As in `worker-03#0>aggregator-00 UpdateSubmitted round=5 /0`: sender#incarnation>receiver, kind, key, occurrence.',
      ),
      verdict: described(
        Schema.Literals(['pass', 'drop', 'delay', 'break', 'tamper', 'corrupt', 'duplicate']),
        'What happens to the frame.',
      ),
      delay: described(Schema.optionalKey(DurationUs), 'Additional latency, if the frame arrives.'),
    }).annotate({ description: 'Decides what happens to a single frame.' }),
  read: ({ identity, verdict, delay }, reader) => {
    checkSpan(delay, networkSpanUsMax, ['delay'], reader.report);
    checkVerdict(verdict, delay, reader.transportOfFrame(identity, ['identity']), reader);
    return { frame: identity, verdict, ...(delay === undefined ? {} : { delayUs: delay }) };
  },
  write: ({ frame: identity, verdict, delayUs }: FrameEffect) => ({
    identity,
    verdict,
    ...(delayUs === undefined ? {} : { delay: delayUs }),
  }),
  concerns: [],
  names: (effect) => {
    const identity = readFrameIdentity(effect.frame);
    return identity === undefined ? [] : [identity.from, identity.to];
  },
  lasts: 'none',
  fromStart: true,
  frames: ({ frame: identity, verdict, delayUs = 0 }) => ({
    on: 'frame',
    frame: identity,
    verdict: verdict === 'delay' ? { kind: verdict, delayUs } : { kind: verdict },
    delayUs,
  }),
  tell: (effect) => `${effect.verdict} the frame ${effect.frame}`,
  nameFor: frameFaultName,
  weaker: {
    amounts: (effect) =>
      effect.delayUs === undefined
        ? []
        : [{ size: effect.delayUs, least: 1_000, put: (delayUs) => ({ ...effect, delayUs }) }],
  },
});

/** The verdicts that are possible on only one transport. */
const requiredTransports: Readonly<Partial<Record<NamedFrameVerdict, 'stream' | 'datagram'>>> = {
  break: 'stream',
  corrupt: 'datagram',
  duplicate: 'datagram',
};

/** Reports a verdict that the frame's transport does not allow, and a meaningless delay. */
function checkVerdict(
  verdict: NamedFrameVerdict,
  delay: Micros | undefined,
  transport: ReturnType<FaultReader['transportOfFrame']>,
  { report }: FaultReader,
): void {
  const needsDelay = verdict === 'delay';
  const allowsDelay = needsDelay || verdict === 'tamper' || verdict === 'corrupt' || verdict === 'duplicate';
  const hasDelay = delay !== undefined;
  if ((needsDelay && !hasDelay) || (hasDelay && !allowsDelay)) {
    report([], 'delay: 200ms goes with verdict: delay, and beside tamper, corrupt and duplicate');
  }
  const requiredTransport = requiredTransports[verdict];
  if (transport !== undefined && requiredTransport !== undefined && transport !== requiredTransport) {
    const travels = transport === 'stream' ? 'on a stream' : 'as a datagram';
    report(['verdict'], `${verdict} cannot happen to a frame that travels ${travels}`);
  }
}

const verdictWords: Readonly<Record<NamedFrameVerdict, string>> = {
  pass: 'saved',
  drop: 'lost',
  delay: 'late',
  break: 'breaking',
  tamper: 'tampered',
  corrupt: 'corrupted',
  duplicate: 'doubled',
};

/** Names the fault after its verdict and the frame's kind of message, as in `late-update-submitted`. */
function frameFaultName({ frame: identity, verdict }: FrameEffect): string {
  const kind = readFrameIdentity(identity)?.kind ?? 'frame';
  return `${verdictWords[verdict]}${kind.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`)}`;
}
