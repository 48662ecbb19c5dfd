/** The parts of a story, for a run's report, a hunt's page and the explorer. */
import { h, type JSX } from 'preact';
import type { FailureStory, StoryStep } from '../../analysis/results/story.ts';
import { inIdOrder } from '../../kernel/ids.ts';
import { toSecondsText } from '../../kernel/time.ts';
import { contentsStyle, StoryContents } from './contents-view.ts';
import { describeNeeds } from './need-words.ts';

export type { StoryStep };

/** With `onSelect`, the steps can be clicked. */
type StoryProps = { readonly story: FailureStory; readonly onSelect?: (step: StoryStep) => void };

/** The colour of each kind of step. */
export const stepColours = { fact: 'bad', fault: 'alert', loss: 'alert', call: 'good', step: 'link' } as const;
const labels = { fact: '● shows the failure', fault: '■ fault', loss: '● lost', call: '● call', step: '● step' };
const pixels = { width: 1_040, lane: 26, radius: 10, letter: 7.5 };

/** The style of these parts. */
export const storyStyle = `
.story-needs { margin: 8px 0; overflow-wrap: anywhere; }
.story-diagram { display: block; width: 100%; min-width: 640px; font-size: 12px; }
.story-steps { list-style: none; margin: 8px 0; padding: 0; color: var(--ink); font-size: 13.5px; overflow-wrap: anywhere; }
.story-steps li { padding: 3px 0 3px 30px; border-top: 1px solid var(--grid); }
.story-steps li > b:first-child { float: left; margin-left: -30px; }
.story-note { color: var(--quiet); font-size: 13px; white-space: pre-wrap; overflow-wrap: anywhere; }
${contentsStyle}`;

/** The heading of a finding. After "fail", an expectation would read as the thing that went wrong. */
export function nameFinding(verdict: string, property: string): string {
  return property === '' ? verdict : `${verdict === 'fail' ? 'Broken expectation' : verdict}: ${property}`;
}

/**
 * The message of a finding. A long one is folded, so that the story stays in view. Its second line is kept, because
 * that line says where an error was thrown, or what a stalled run waits for.
 */
export function FailureMessage({ text }: { readonly text: string }): JSX.Element {
  const [first, second, ...later] = text.split('\n');
  if (later.length <= 3) return h('p', null, text);
  const folded = h('details', null, h('summary', null, `${later.length} more lines`), h('p', null, later.join('\n')));
  return h('div', null, h('p', null, `${first}\n${second}`), folded);
}

/** A whole story, for a page without a server. */
export function StoryView({ story }: StoryProps): JSX.Element {
  const diagram = h('div', { class: 'table' }, h(StoryDiagram, { story }));
  const contents = h(StoryContents, { table: story.contents });
  return h('div', { class: 'story' }, contents, h(StoryNeeds, { story }), diagram, h(StorySteps, { story }));
}

/** The faults that the failure needs. */
export function StoryNeeds({ story }: StoryProps): JSX.Element {
  const lines = describeNeeds(story).map(([heading, faults]) => h('p', null, h('b', null, `${heading}: `), faults));
  return h('div', { class: 'story-needs' }, ...lines);
}

/** The steps in words, numbered as in the diagram. */
export function StorySteps({ story: { steps, notes }, onSelect }: StoryProps): JSX.Element {
  const items = steps.map((step, index) => {
    const style = { color: `var(--${stepColours[step.kind]})` };
    const place = `${toSecondsText(step.atUs)} s, ${step.node || 'the run'}:`;
    const link = onSelect && h('button', { type: 'button', class: 'link', onClick: () => onSelect(step) }, place);
    const words = h('span', step.kind === 'step' ? null : { style }, ` ${step.words}`);
    const effects = step.effects.length === 0 ? '' : ` → ${step.effects.join('; ')}`;
    return h('li', null, h('b', { style }, index + 1), link ?? h('span', { class: 'quiet' }, place), words, effects);
  });
  const remarks = notes.map((note) => h('p', { class: 'story-note' }, note));
  return h('div', null, h('ol', { class: 'story-steps', 'aria-label': 'Steps of the story' }, ...items), ...remarks);
}

/** A line for each node, and a column for each step, so that steps within one millisecond stay apart. */
export function StoryDiagram({ story: { steps }, onSelect }: StoryProps): JSX.Element {
  const nodes = new Set(steps.flatMap(({ node, sender }) => [node, sender?.node ?? node]));
  const lanes = [...(nodes.delete('') ? [''] : []), ...inIdOrder(nodes)];
  const left = 12 + pixels.letter * Math.max(7, ...lanes.map(({ length }) => length));
  const xOf = (column: number): number => left + ((column + 0.7) * (pixels.width - left)) / (steps.length + 0.2);
  const yOf = (node: string): number => (lanes.indexOf(node) + 0.5) * pixels.lane;
  const bottom = lanes.length * pixels.lane + 14;

  const lines = lanes.flatMap((node) => [
    h('text', { y: yOf(node) + 4, fill: 'var(--ink)' }, node || 'the run'),
    h('path', { d: `M${left} ${yOf(node)}H${pixels.width}`, stroke: 'var(--edge)' }),
  ]);
  const arrows = steps.map(({ node, sender }, column) => {
    if (sender === undefined) return null;
    const told = steps.findIndex(({ event }) => event === sender.event);
    const next = steps.findIndex(({ atUs, event }) => atUs >= sender.atUs || (event ?? -1) > sender.event);
    return drawArrow(xOf(told >= 0 ? told : next - 0.5), yOf(sender.node), xOf(column), yOf(node));
  });
  const marks = steps.map((step, column) => {
    const { radius } = pixels;
    const box = { x: -radius, y: -radius, width: 2 * radius, height: 2 * radius };
    const click = onSelect && { onClick: () => onSelect(step), cursor: 'pointer' };
    return h(
      'g',
      { transform: `translate(${xOf(column)} ${yOf(step.node)})`, ...click },
      h('title', null, [step.words, ...step.effects].join('\n')),
      h('rect', { ...box, rx: step.kind === 'fault' ? 0 : radius, fill: `var(--${stepColours[step.kind]})` }),
      h('text', { y: 4, 'text-anchor': 'middle', fill: 'var(--ground)' }, column + 1),
    );
  });
  const keys = [...new Set(steps.map(({ kind }) => kind))].map((kind) =>
    h('tspan', { dx: 14, fill: `var(--${stepColours[kind]})` }, labels[kind]),
  );
  const caption = 'In order, not to scale. Arrows are messages.';
  const legend = h('text', { x: left, y: bottom, fill: 'var(--quiet)' }, caption, ...keys);
  const frame = { viewBox: `0 0 ${pixels.width} ${bottom + 6}`, role: 'img', 'aria-label': 'Diagram of the story' };
  return h('svg', { class: 'story-diagram', ...frame }, ...lines, ...arrows, ...marks, legend);
}

function drawArrow(fromX: number, fromY: number, toX: number, toY: number): JSX.Element {
  const degrees = (Math.atan2(toY - fromY, toX - fromX) * 180) / Math.PI;
  const length = Math.round(Math.hypot(toX - fromX, toY - fromY) - pixels.radius - 1);
  // A long arrow is bent, since a straight one would seem to pass through the steps between its ends.
  const d = `M0 0Q${length / 2} ${length > 100 ? 28 : 0} ${length} 0m-7 -3l7 3l-7 3`;
  const transform = `translate(${fromX} ${fromY}) rotate(${degrees.toFixed(2)})`;
  return h('path', { d, transform, fill: 'none', stroke: 'var(--quiet)' });
}
