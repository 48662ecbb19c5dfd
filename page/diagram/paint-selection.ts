/** Paints the selected event with its causal past, its causal future and its chain of causes. */
import { isMessage, none } from '../trace/trace-window.ts';
import { addHead } from './paint-events.ts';
import { xOf, yOf, type Scene, type Selection } from './scene.ts';

/** Shades past and future on the line of each node, under the events. */
export function paintCone(context: CanvasRenderingContext2D, scene: Scene, { cone, place }: Selection): void {
  const { frame, rows, window } = scene;
  const { atUs, count } = window.columns;
  const height = rows.rowHeight;
  context.globalAlpha = 0.13;
  for (const node of rows.nodes) {
    const top = yOf(scene, node) - height / 2;
    const [last, first] = [cone.lastBefore[node]!, cone.firstAfter[node]!];
    if (last !== none) {
      const x = Math.min(frame.width, xOf(scene, atUs[last]!));
      context.fillStyle = scene.colour('series-1');
      if (x > frame.left) context.fillRect(frame.left, top, x - frame.left, height);
    }
    if (first < count) {
      const x = Math.max(frame.left, xOf(scene, atUs[first]!));
      context.fillStyle = scene.colour('series-4');
      if (x < frame.width) context.fillRect(x, top, frame.width - x, height);
    }
  }
  context.globalAlpha = 1;
  const x = Math.round(xOf(scene, atUs[place]!));
  context.fillStyle = scene.colour('pale');
  if (x >= frame.left) context.fillRect(x, frame.top, 1, frame.height - frame.top);
}

/** The chain of causes and the direct effects as strong arrows, over the events, and a ring around the event. */
export function paintChain(
  context: CanvasRenderingContext2D,
  scene: Scene,
  { place, causes, effects }: Selection,
): void {
  const past = new Path2D();
  const future = new Path2D();
  for (const link of causes) addArrow(past, scene, link);
  for (const effect of effects) addArrow(future, scene, effect);
  for (const [colour, path] of [
    ['series-4', future],
    ['series-1', past],
  ] as const) {
    context.strokeStyle = scene.colour(colour);
    context.lineWidth = 2;
    context.stroke(path);
  }
  paintRing(context, scene, place, 'ink');
}

function addArrow(path: Path2D, scene: Scene, place: number): void {
  const { columns, cause } = scene.window;
  if (cause[place] === none) return;
  const [fromX, toX] = [xOf(scene, columns.causeAtUs[place]!), xOf(scene, columns.atUs[place]!)];
  const [fromY, toY] = [yOf(scene, columns.causeNode[place]!), yOf(scene, columns.node[place]!)];
  if (Number.isNaN(fromY) || Number.isNaN(toY)) return;
  path.moveTo(fromX, fromY);
  path.lineTo(toX, toY);
  if (isMessage(columns, place)) addHead(path, fromX, fromY, toX, toY);
}

/** A ring around one event. */
export function paintRing(
  context: CanvasRenderingContext2D,
  scene: Scene,
  place: number,
  colour: 'ink' | 'quiet',
): void {
  const { columns } = scene.window;
  const [x, y] = [xOf(scene, columns.atUs[place]!), yOf(scene, columns.node[place]!)];
  if (Number.isNaN(y)) return;
  context.beginPath();
  context.arc(x, y, 6, 0, 2 * Math.PI);
  context.lineWidth = 2;
  context.strokeStyle = scene.colour(colour);
  context.stroke();
}
