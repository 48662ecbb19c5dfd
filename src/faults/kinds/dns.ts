/** Programs whose name look-ups fail or are slow. */
import * as Schema from 'effect/Schema';
import { DurationUs, described } from '../../authoring/protocols/schemas/quantities.ts';
import { dimensions, writeQuantity } from '../../kernel/text/units.ts';
import { microsPerMs, microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { DnsFault } from '../../kernel/user-code/program-chart.ts';
import { checkSpan, networkSpanUsMax } from '../bounds.ts';
import { defineFault, partsOf, type BasicEffect } from '../define.ts';
import type { Selection } from '../faults.ts';
import { selectorWordsOf } from '../selector-words.ts';

/** The effect of the fault `dns`. */
export interface DnsEffect {
  readonly kind: 'dns';
  readonly who: Selection;
  readonly lookUps: DnsFault;
  readonly forUs?: Micros;
}

const errors = ['EAI_AGAIN', 'ENOTFOUND', 'ETIMEOUT'] as const;
/** After this time, glibc's resolver would ask again. */
const drawnDelayUsMax = 5 * microsPerSecond;

/** Whether an effect is of this kind, and not of a user's kind with the same name. */
export const isDnsEffect = (effect: BasicEffect): effect is DnsEffect => effect.kind === 'dns' && 'lookUps' in effect;

/** The kind `dns`. programs/machine/name-service.ts carries it out. */
export const dns = defineFault({
  name: 'dns',
  schema: ({ who }) =>
    Schema.Struct({
      nodes: described(who, 'The programs that look names up.'),
      error: described(
        Schema.optionalKey(Schema.Literals(errors)),
        'The name server fails (EAI_AGAIN), denies the name (ENOTFOUND), or is silent (ETIMEOUT).',
      ),
      delay: described(Schema.optionalKey(DurationUs), 'How long an answer takes.'),
    }).annotate({ description: 'Makes the name look-ups of programs fail or wait.' }),
  read: ({ nodes, error, delay = 0 }, reader) => {
    if (error === undefined && delay === 0) reader.report([], 'does nothing: give it an `error` or a `delay`');
    if (error === 'ETIMEOUT' && delay > 0) reader.report(['delay'], 'does nothing: with ETIMEOUT no answer comes');
    checkSpan(delay, networkSpanUsMax, ['delay'], reader.report);

    const lookUps = { ...(error !== undefined && { error }), ...(delay > 0 && { delayUs: delay }) };
    return { who: reader.select(nodes, ['nodes']), lookUps };
  },
  write: ({ who, lookUps: { delayUs, ...failure } }: DnsEffect) => ({
    nodes: selectorWordsOf(who),
    ...failure,
    ...(delayUs !== undefined && { delay: delayUs }),
  }),
  concerns: ['who'],
  lasts: 'open',
  strike: ({ lookUps }, node, nodes, fault) => {
    nodes.faultDns?.(node, fault, lookUps);
    return false; // A look-up that meets it is the hit.
  },
  relieve: (_effect, node, nodes, fault) => nodes.faultDns?.(node, fault, null),
  tell: ({ who, lookUps: { error, delayUs = 0 } }, words) =>
    error === undefined
      ? `delay name look-ups of ${words(who)} by ${writeQuantity(delayUs, dimensions.duration)}`
      : `fail name look-ups of ${words(who)} with ${error}`,
  weaker: {
    plainer: (effect) => partsOf(effect.lookUps).map((lookUps) => ({ ...effect, lookUps })),
    amounts: (effect) => {
      const { delayUs } = effect.lookUps;
      const put = (size: Micros): DnsEffect => ({ ...effect, lookUps: { ...effect.lookUps, delayUs: size } });
      return delayUs === undefined ? [] : [{ size: delayUs, least: microsPerMs, put }];
    },
  },
  drawn: [
    {
      // Drawn only on request: adding it to the default kinds would change the faults of every existing seed.
      name: 'dns',
      number: 15,
      byNameOnly: true,
      begins: 'by observation too',
      draw: ({ name, who }, { draws }) => {
        const way = draws.pick(`${name} way`, [...errors, 'slow'] as const);
        if (way !== 'slow') return { who, lookUps: { error: way } };
        return { who, lookUps: { delayUs: draws.between(`${name} delay`, microsPerMs, drawnDelayUsMax) } };
      },
    },
  ],
  liveRefusal: () => 'only simulated programs look names up',
});
