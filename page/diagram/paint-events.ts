/**
 * Paints messages as arrows and events as marks, or their density if there are too many. Lines are grouped by colour,
 * because canvas draws one long path faster than many short ones. Above `arrowsMax`, only every second, fourth, eighth…
 * arrow is drawn. They are chosen by index, so the choice is stable while the view moves.
 */
import { eventSources } from '../../src/explorer/event-columns.ts';
import type { ColourName } from '../../src/report/theme.ts';
import { forEachMessage, lowerBound } from '../trace/trace-window.ts';
import { countEvents, strengthOf } from './density.ts';
import { xOf, yOf, type Scene } from './scene.ts';

const arrowsMax = 1_500;
const marksMax = 4_000;
const headsMax = 400;
const [message, timer, lost] = ['message', 'timer', 'lost'].map((source) => eventSources.indexOf(source as 'message'));

/** Paints the plot area. Returns a note on what was omitted, or an empty text. */
export function paintEvents(context: CanvasRenderingContext2D, scene: Scene, scratch: OffscreenCanvas): string {
  const { density } = scene;
  if (density !== undefined) {
    const [x, end] = [xOf(scene, density.fromUs), xOf(scene, density.toUs)];
    paintCounts(context, scene, scratch, { counts: density.counts, columns: density.buckets, x, width: end - x });
    return 'showing event density; zoom in for single events';
  }
  const { columns } = scene.window;
  const [begin, end] = [lowerBound(columns.atUs, scene.view.from), lowerBound(columns.atUs, scene.view.to)];
  const count = scene.shown.before[end]! - scene.shown.before[begin]!;
  const isDense = count > marksMax;
  context.globalAlpha = scene.selection === undefined ? 1 : 0.45;
  const oneIn = paintArrows(context, scene, count);
  if (isDense) paintDensity(context, scene, scratch);
  else paintMarks(context, scene, begin, end);
  context.globalAlpha = 1;
  return oneIn === 1 ? '' : `one message in ${oneIn} is drawn; zoom in for all`;
}

function paintArrows(context: CanvasRenderingContext2D, scene: Scene, count: number): number {
  const { columns } = scene.window;
  const oneIn = count <= arrowsMax ? 1 : 2 ** Math.ceil(Math.log2(count / arrowsMax));
  const lines = new Map<ColourName, Path2D>();
  const heads = count <= headsMax;
  forEachMessage(scene.window, scene.view.from, scene.view.to, (place) => {
    // Multiplying by an odd number spreads neighbours, so that one fan of messages is thinned evenly.
    if (scene.shown.mask[place] === 0 || (Math.imul(place, 0x9e3779b1) >>> 8) % oneIn !== 0) return;
    const [fromY, toY] = [yOf(scene, columns.causeNode[place]!), yOf(scene, columns.node[place]!)];
    if (Number.isNaN(fromY) || Number.isNaN(toY)) return;
    const colour = columns.source[place] === lost ? 'bad' : scene.kindColours[columns.kind[place]!]!;
    let path = lines.get(colour);
    if (path === undefined) lines.set(colour, (path = new Path2D()));
    const [fromX, toX] = [xOf(scene, columns.causeAtUs[place]!), xOf(scene, columns.atUs[place]!)];
    path.moveTo(fromX, fromY);
    path.lineTo(toX, toY);
    if (heads && columns.source[place] === message) addHead(path, fromX, fromY, toX, toY);
  });
  const alpha = context.globalAlpha;
  context.lineWidth = 1;
  context.globalAlpha = alpha * (count > marksMax ? 0.25 : count > headsMax ? 0.45 : 0.7);
  for (const [colour, path] of lines) {
    context.strokeStyle = scene.colour(colour);
    context.stroke(path);
  }
  context.globalAlpha = alpha;
  return oneIn;
}

/** Two short strokes, a little before the end, so that the mark of the event stays free. */
export function addHead(path: Path2D, fromX: number, fromY: number, toX: number, toY: number): void {
  const length = Math.hypot(toX - fromX, toY - fromY);
  if (length < 14) return;
  const [alongX, alongY] = [(toX - fromX) / length, (toY - fromY) / length];
  const [tipX, tipY] = [toX - alongX * 3.5, toY - alongY * 3.5];
  for (const side of [-1, 1]) {
    path.moveTo(tipX, tipY);
    path.lineTo(tipX - alongX * 6 + side * alongY * 2.6, tipY - alongY * 6 - side * alongX * 2.6);
  }
}

function paintMarks(context: CanvasRenderingContext2D, scene: Scene, begin: number, end: number): void {
  const { columns } = scene.window;
  const size = Math.min(3.2, scene.rows.rowHeight / 5);
  const filled = new Map<ColourName, Path2D>();
  const crosses = new Path2D();
  for (let place = begin; place < end; place += 1) {
    const y = yOf(scene, columns.node[place]!);
    if (scene.shown.mask[place] === 0 || Number.isNaN(y)) continue;
    const x = xOf(scene, columns.atUs[place]!);
    const source = columns.source[place]!;
    if (source === lost) {
      addCross(crosses, x, y, size);
      continue;
    }
    const colour = source === message ? scene.kindColours[columns.kind[place]!]! : 'quiet';
    let path = filled.get(colour);
    if (path === undefined) filled.set(colour, (path = new Path2D()));
    if (source === message) {
      path.moveTo(x + size, y);
      path.arc(x, y, size, 0, 2 * Math.PI);
    } else if (source === timer) path.rect(x - 0.75, y - size, 1.5, 2 * size);
    else path.rect(x - size / 2, y - size / 2, size, size);
  }
  for (const [colour, path] of filled) {
    context.fillStyle = scene.colour(colour);
    context.fill(path);
  }
  context.strokeStyle = scene.colour('bad');
  context.lineWidth = 1.5;
  context.stroke(crosses);
}

function addCross(path: Path2D, x: number, y: number, size: number): void {
  path.moveTo(x - size, y - size);
  path.lineTo(x + size, y + size);
  path.moveTo(x - size, y + size);
  path.lineTo(x + size, y - size);
}

/** One row of pixels a node, stretched to the height of its line. */
function paintDensity(context: CanvasRenderingContext2D, scene: Scene, scratch: OffscreenCanvas): void {
  const { frame, view, window, shown, summary } = scene;
  const width = Math.max(1, Math.round(frame.width - frame.left));
  const { counts } = countEvents(window.columns, shown.mask, summary.nodes.length, view, width);
  paintCounts(context, scene, scratch, { counts, columns: width, x: frame.left, width: frame.width - frame.left });
}

interface PaintedCounts {
  readonly counts: Uint32Array;
  readonly columns: number;
  readonly x: number;
  readonly width: number;
}

/** Paints counts of all nodes between two x coordinates. */
export function paintCounts(
  context: CanvasRenderingContext2D,
  scene: Scene,
  scratch: OffscreenCanvas,
  { counts, columns, x, width }: PaintedCounts,
): void {
  const nodes = scene.summary.nodes.length;
  if (scratch.width !== columns || scratch.height !== nodes) Object.assign(scratch, { width: columns, height: nodes });
  const pixels = scratch.getContext('2d')!;
  const image = pixels.createImageData(columns, nodes);
  const ink = Number.parseInt(scene.colour('quiet').slice(1), 16);
  // The bytes of a pixel are red, green, blue and alpha, which is this number on little-endian machines.
  const colour = ((ink & 0xff) << 16) | (ink & 0xff00) | (ink >>> 16);
  const words = new Uint32Array(image.data.buffer);
  for (let index = 0; index < words.length; index += 1) {
    const count = counts[index]!;
    if (count > 0) words[index] = (Math.round(strengthOf(count) * 255) << 24) | colour;
  }
  pixels.putImageData(image, 0, 0);
  const bar = Math.max(3, Math.round(scene.rows.rowHeight * 0.5));
  context.imageSmoothingEnabled = false;
  for (const node of scene.rows.nodes) {
    const y = yOf(scene, node);
    if (y > -bar && y < scene.frame.height + bar) {
      context.drawImage(scratch, 0, node, columns, 1, x, Math.round(y - bar / 2), width, bar);
    }
  }
}
