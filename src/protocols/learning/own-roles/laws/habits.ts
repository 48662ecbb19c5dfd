/**
 * The habits of the laws of wiring (wiring-laws.ts): how runs without faults teach them, and how a run is held to them.
 *
 * A habit is written as `LAW KEY = VALUE`, such as `kept stepped.momentum = stepped.momentum`. It stands among the laws of
 * its role under `training.laws`, so a find repeats without learning anew.
 */
import { checkLaw, lawOf, wiringLawIds, type LawCheck, type WiringLawId } from './catalogue.ts';
import { wiringLaws, type Case } from './wiring-laws.ts';
import type { Wiring } from './wiring.ts';

/** A habit needs this many cases that show it. They must also be this share of all that show something. */
const casesMin = 6;
const usualShareMin = 0.7;

export type Habit = { readonly law: WiringLawId; readonly role: string; readonly text: string };

/** Whether the protocol waives a law, or its habits of one key, as in `kept stepped.momentum`. */
const isWaived = (waives: readonly string[], law: WiringLawId, key: string): boolean =>
  waives.includes(law) || waives.includes(`${law} ${key}`);

function findUsual(cases: readonly Case[]): string | undefined {
  const shown = cases.flatMap(({ shows }) => shows ?? []);
  const [usual = []] = [...Map.groupBy(shown, (value) => value).values()].sort((a, b) => b.length - a.length);
  const isUsual = usual.length >= casesMin && usual.length >= usualShareMin * shown.length;
  return isUsual && cases.every((one) => one.breaks(usual[0]!) === undefined) ? usual[0] : undefined;
}

/** The habits that no run without faults breaks. */
export function learnHabits(wirings: readonly Wiring[], waives: readonly string[]): Habit[] {
  return wiringLawIds.flatMap((law) => {
    const cases = wirings.flatMap(wiringLaws[law]).filter(({ key }) => !isWaived(waives, law, key));
    return [...Map.groupBy(cases, ({ role, key }) => `${role} ${key}`).values()].flatMap((alike) => {
      const usual = findUsual(alike);
      return usual === undefined ? [] : [{ law, role: alike[0]!.role, text: `${law} ${alike[0]!.key} = ${usual}` }];
    });
  });
}

/** The waivers of single habits that no case of these runs has as its key, as after a misspelling. */
export function listIdleWaivers(wirings: readonly Wiring[], waives: readonly string[]): string[] {
  const isUsed = (waiver: string, law: WiringLawId): boolean =>
    wirings.flatMap(wiringLaws[law]).some(({ key }) => waiver === `${law} ${key}`);
  return waives.filter((waiver) => waiver.includes(' ') && !isUsed(waiver, lawOf(waiver) as WiringLawId));
}

/** Holds a run to the habits among the laws of each role. The earliest violation of a law comes first. */
export function judgeHabits(
  wiring: Wiring,
  lawsByRole: Readonly<Record<string, readonly string[]>>,
  waives: readonly string[],
): LawCheck[] {
  const entries = Object.entries(lawsByRole).flatMap(([role, texts]) =>
    texts.filter((text) => text.includes(' = ')).map((text) => `${role} ${text}`.split(' = ') as [string, string]),
  );
  const habits = new Map(entries);
  const laws = wiringLawIds.filter((law) => entries.some(([name]) => name.split(' ')[1] === law));
  return laws.flatMap((law) =>
    wiringLaws[law](wiring).flatMap(({ role, key, job, breaks }): LawCheck[] => {
      const habit = habits.get(`${role} ${law} ${key}`);
      if (habit === undefined || isWaived(waives, law, key)) return [];
      return [{ ...checkLaw(law, role, breaks(habit), job.observation), waiver: `${law} ${key}` }];
    }),
  );
}
