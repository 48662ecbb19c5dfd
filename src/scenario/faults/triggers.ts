/** When a fault begins: `12s`, `round 5 + 200ms`, or an observation that matches. */
import { calledKind, endedKind, retriedKind } from '../../faults/calls/plan.ts';
import type { Trigger } from '../../faults/faults.ts';
import { assert } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { dimensions, readQuantity, writeQuantity } from '../../kernel/text/units.ts';
import type { KeyPath } from '../problems.ts';
import { isObservable, type Registry } from '../registry.ts';
import { reportUnknownKind, type ResolveContext } from '../resolve-context.ts';
import { momentPattern, type DecodedTrigger } from './fault-words.ts';

/** The trigger that the words mean; one that cannot fire is reported. */
export function resolveTrigger(
  words: DecodedTrigger,
  path: KeyPath,
  virtualTimeMaxUs: number,
  context: ResolveContext,
): Trigger {
  const trigger = typeof words === 'string' ? momentOf(words, path, context) : observationOf(words);
  if (trigger.kind === 'time') {
    if (trigger.atUs > virtualTimeMaxUs) {
      const end = writeQuantity(virtualTimeMaxUs, dimensions.duration);
      context.report(path, `is after the end of the run: limits.virtualTime is ${end}`);
    }
    return trigger;
  }
  if (trigger.offsetUs > virtualTimeMaxUs) {
    const offset = writeQuantity(trigger.offsetUs, dimensions.duration);
    const end = writeQuantity(virtualTimeMaxUs, dimensions.duration);
    context.report(path, `cannot fire: ${offset} later the run is over, by limits.virtualTime of ${end}`);
  }
  const { sinceUs = 0, beforeUs = Infinity } = trigger;
  if (sinceUs > Math.min(beforeUs, virtualTimeMaxUs)) {
    const limit = sinceUs > beforeUs ? '"before"' : 'limits.virtualTime';
    context.report([...path, 'since'], `cannot fire: it is later than ${limit}`);
  }
  const { records, recordBounds } = context.vocabulary;
  if ([calledKind, endedKind, retriedKind].includes(trigger.record)) return trigger;
  if (!isObservable(context.vocabulary, trigger.record)) {
    reportUnknownKind(context, path, 'observation', trigger.record, [...records.keys(), calledKind, endedKind]);
    return trigger;
  }
  const bound = recordBounds.get(trigger.record)?.(context.sections);
  const value = bound === undefined ? undefined : trigger.where[bound.field];
  if (bound !== undefined && typeof value === 'number' && (value < bound.min || value > bound.max)) {
    context.report(path, `cannot fire: ${bound.field} ${value} lies outside ${bound.min} to ${bound.max}`);
  }
  return trigger;
}

function momentOf(text: string, path: KeyPath, context: ResolveContext): Trigger {
  const match = momentPattern.exec(text);
  assert(match !== null, 'the schema let a moment pass that its pattern refuses');
  const [, round, offset, time] = match;
  const span = offset ?? time;
  const spanUs = span === undefined ? 0 : readQuantity(span, dimensions.duration);
  if (spanUs === undefined) context.report(path, `"${span}" is more precise than a microsecond, or is too large`);
  const { progress } = context.vocabulary;
  if (round !== undefined && progress === undefined) {
    context.report(path, 'no role of this scenario counts rounds; write a time, such as 12s');
  }
  if (round === undefined || progress === undefined) return { kind: 'time', atUs: spanUs ?? 0 };
  return { kind: 'record', record: progress.opened, where: { [progress.field]: Number(round) }, offsetUs: spanUs ?? 0 };
}

function observationOf(words: Exclude<DecodedTrigger, string>): Trigger {
  const { observe: record, where = {}, after: offsetUs = 0, occurrence, since, before, atOnce } = words;
  return {
    kind: 'record',
    record,
    where: where as ValueMap,
    offsetUs,
    ...(occurrence === undefined ? {} : { occurrence }),
    ...(since === undefined ? {} : { sinceUs: since }),
    ...(before === undefined ? {} : { beforeUs: before }),
    ...(atOnce === undefined ? {} : { atOnce: { nodes: atOnce.nodes, forUs: atOnce.for } }),
  };
}

/** The words of a trigger. */
export function triggerWordsOf(trigger: Trigger, progress: Registry['progress']): DecodedTrigger {
  if (trigger.kind === 'time') return writeQuantity(trigger.atUs, dimensions.duration);
  const { record, where, offsetUs, occurrence, sinceUs, beforeUs, atOnce } = trigger;
  const fields = Object.keys(where);
  const round = progress === undefined ? undefined : where[progress.field];
  const isRound = typeof round === 'number' && Number.isSafeInteger(round) && round >= 0;
  const isPlain = [occurrence, sinceUs, beforeUs, atOnce].every((limit) => limit === undefined);
  if (record === progress?.opened && fields.length === 1 && isRound && isPlain) {
    return offsetUs === 0 ? `round ${round}` : `round ${round} + ${writeQuantity(offsetUs, dimensions.duration)}`;
  }
  return {
    observe: record,
    where: where as { readonly [field: string]: string | number | boolean },
    after: offsetUs,
    ...(occurrence === undefined ? {} : { occurrence }),
    ...(sinceUs === undefined ? {} : { since: sinceUs }),
    ...(beforeUs === undefined ? {} : { before: beforeUs }),
    ...(atOnce === undefined ? {} : { atOnce: { nodes: atOnce.nodes, for: atOnce.forUs } }),
  };
}
