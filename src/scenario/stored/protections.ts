/** Finds the protections that a resumed training would lose only because its scenario leaves their keys out. */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { takeConsentDate } from '../consent-date.ts';
import type { Problem } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { nodeAt, positionOf } from '../text/source.ts';
import { encodeSection } from './kept-defaults.ts';
import { isSame, readSection, type Resumed } from './resumed.ts';

const valueAt = (words: ValueMap, path: readonly string[]): Value | undefined =>
  path.reduce<Value | undefined>((value, key) => (isRecord(value) ? value[key] : undefined), words);

/** One problem for each lost protection. `scenario` is the resolved form of `resumed.root`. */
export function findLostProtections(resumed: Resumed, scenario: ResolvedScenario, registry: Registry): Problem[] {
  const { definition, listProtections } = resumed;
  const { key } = definition;
  const section = scenario.sections[key];
  if (section === undefined || listProtections === undefined) return [];
  const { root } = takeConsentDate(resumed.root, registry);
  const before = readSection(takeConsentDate(resumed.earlier, registry).root, key, registry);
  const now = encodeSection(definition, section);

  return listProtections(before, now).flatMap(({ path, off }) => {
    const [earlierValue, value] = [valueAt(before, path), valueAt(now, path)];
    // The keys within a map are protections of their own. They end with the map.
    const isKept = isRecord(earlierValue) ? isRecord(value) : isSame(earlierValue, value);
    const hasParent = path.length === 1 || isRecord(now[path[0]!]);
    const isWritten = nodeAt(root, [key, ...path]) !== undefined;
    if (earlierValue === undefined || isSame(earlierValue, off) || isKept || !hasParent || isWritten) return [];

    const name = path.at(-1)!;
    const ending = off === undefined ? 'another value' : `${name}: ${writeValue(off)}`;
    const remedy = `To keep it, write ${name}: ${writeValue(earlierValue)}. To end it, write ${ending}`;
    const message = `the earlier run had this protection, and the resumed one would lose it. ${remedy}`;
    return [{ at: positionOf(root, [key]), path: [key, ...path].join('.'), message }];
  });
}

const writeValue = (value: Value): string => (typeof value === 'string' ? value : JSON.stringify(value));
