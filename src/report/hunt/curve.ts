/** The growth of situations as SVG. It does without vega, which takes longer to load than many a search takes. */
import { html } from 'htm/preact';
import type { ComponentChildren } from 'preact';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { amount, type ScenarioDigest } from './digest.ts';

const width = 1_040;
const height = 280;
const left = 72;
const right = width - 40;
const top = 12;
const bottom = height - 44;
const ticksMax = 6;

/** Round whole numbers from 0 up to `greatest`. */
function ticksOf(greatest: number): number[] {
  const power = 10 ** (String(Math.ceil(greatest / ticksMax)).length - 1);
  const step = power * ([1, 2, 5].find((factor) => factor * power * ticksMax >= greatest) ?? 10);
  return Array.from({ length: Math.floor(greatest / step) + 1 }, (_, index) => index * step);
}

export function curveFigure(curve: ScenarioDigest['curve']): ComponentChildren {
  const last = curve.at(-1);
  if (last === undefined) return null;
  const xOf = (runs: number): number => Math.round(left + ((right - left) * runs) / Math.max(1, last.runs));
  const yOf = (count: number): number => Math.round(bottom - ((bottom - top) * count) / Math.max(1, last.situations));
  const points = curve.map(({ runs, situations }) => `${xOf(runs)},${yOf(situations)}`).join(' ');
  const label = `Chart: ${amount(last.situations, 'situation')} after ${amount(last.runs, 'run')}`;
  const levels = ticksOf(last.situations).map(
    (count) => html`
      <line x1=${left} x2=${right} y1=${yOf(count)} y2=${yOf(count)} stroke="var(--grid)" />
      <text x=${left - 8} y=${yOf(count) + 4} text-anchor="end">${groupDigits(count)}</text>`,
  );
  return html`
    <section>
      <h2>Distinct situations</h2>
      <p class="lead">While this curve rises, a longer search still reaches new behaviour. A flat one is no proof.</p>
      <div class="drawing" role="img" aria-label=${label}>
        <svg viewBox=${`0 0 ${width} ${height}`} font-size="12" text-anchor="middle" fill="var(--quiet)">
          ${levels}
          ${ticksOf(last.runs).map((runs) => html`<text x=${xOf(runs)} y=${bottom + 18}>${groupDigits(runs)}</text>`)}
          <text x=${(left + right) / 2} y=${height - 6}>runs</text>
          <polyline points=${`${left},${bottom} ${points}`} fill="none" stroke="var(--series-1)" stroke-width="2" />
        </svg>
      </div>
    </section>`;
}
