/** `orrery market deterrence`. It fails if cheating would pay, so a script can use it as a check. */
import { alignRows } from '../../../../kernel/text/aligned-lines.ts';
import { capitalized, groupDigits } from '../../../../kernel/text/plain-words.ts';
import {
  deterrenceOf,
  deterrenceRefusal,
  percent,
  type Cheat,
  type Deterrence,
} from '../../../../protocols/market/economy/deterrence.ts';
import { shirkingOf, shirkingRefusal, type Shirking } from '../../../../protocols/market/economy/shirking.ts';
import type { MarketParameters } from '../../../../protocols/market/parameters.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { show } from '../../../chain/cli/outcomes.ts';
import { loadMarket, type MarketFlags } from './market-scenario.ts';

const percentWithSign = (share: number): string => `${share > 0 ? '+' : ''}${percent(share)}`;

const rowOf = (name: string, { saved, sampled, convicted, advantage }: Cheat): string[] => [
  name,
  percent(saved),
  percent(sampled),
  percent(convicted),
  percentWithSign(advantage),
];

function linesOf(parameters: MarketParameters, figures: Deterrence, refusal: string | undefined): string[] {
  const { audited, panelFails, draws, loss, skipping, shortcut, auditRateBpsMin, stakeBpsMin } = figures;
  const limits = `It stays one down to auditRateBps ${auditRateBpsMin}, or down to stakeBps ${stakeBpsMin}.`;
  return [
    ...alignRows([
      ['leases that are audited (p)', percent(audited)],
      ['panels without an honest auditor (q)', percent(panelFails)],
      ['draws that withheld secrets give a cheater', draws],
      ['loss of a convicted worker, less the bounty (R + S)', `${Number(loss.toPrecision(4))} times the pay`],
    ]),
    '',
    ...alignRows([
      ['cheat', 'pay saved (g)', 'sampled (d)', 'convicted', 'gain over honest work'],
      rowOf(`skip ${skipping.falseSegments} of ${parameters.segments} segments`, skipping),
      rowOf('one false segment, then a state that needs no work', shortcut),
    ]),
    '',
    refusal === undefined ? `Cheating is a loss. ${limits}` : `${capitalized(refusal)}.`,
  ];
}

function shirkingLines(
  { planted, loss, advantage, advantageIfSealed, fineBpsMin, payMax }: Shirking,
  refusal: string | undefined,
): string[] {
  const leases = payMax === null ? 'of every size' : `that pay up to ${groupDigits(payMax)}`;
  return [
    '',
    ...alignRows([
      ['audits with a planted error (f)', percent(planted)],
      ['loss of an auditor that misses one (A + F)', `${loss} times the pay`],
      ['gain of confirming without a check', percentWithSign(advantage)],
      ['the same, if it opens no wrong seal', `${percentWithSign(advantageIfSealed)}, less its loss for silence`],
    ]),
    '',
    refusal === undefined
      ? `Checking pays for leases ${leases}. It does down to fineBps ${fineBpsMin}.`
      : `${capitalized(refusal)}.`,
  ];
}

export async function deterrence(scenario: string, flags: MarketFlags, surroundings: Surroundings): Promise<number> {
  const { parameters } = await loadMarket(scenario, flags, surroundings);
  const figures = deterrenceOf(parameters);
  const refusal = deterrenceRefusal(parameters);
  const shirking = shirkingOf(parameters);
  const unchecked = shirkingRefusal(parameters);
  const exitCode = figures.deters && unchecked === undefined ? exitCodes.pass : exitCodes.fail;
  const shown = {
    json: { ...figures, ...(shirking && { shirking }), refusal: refusal ?? unchecked ?? null },
    lines: [...linesOf(parameters, figures, refusal), ...(shirking ? shirkingLines(shirking, unchecked) : [])],
    exitCode,
  };
  return show(() => shown, flags.json === true, surroundings.terminal);
}
