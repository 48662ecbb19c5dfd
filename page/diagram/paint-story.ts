/** Marks the steps of a failure's story with their numbers. */
import { stepColours } from '../../src/report/story/view.ts';
import { xOf, yOf, type Scene } from './scene.ts';

const [markWidth, markHeight] = [18, 14];

/** A number that would cover the one before it is left out until the user zooms in. */
export function paintStory(context: CanvasRenderingContext2D, scene: Scene): void {
  const { story, nodes } = scene.summary;
  const lastX = new Map<string, number>();
  context.save();
  context.font = '11px system-ui, sans-serif';
  context.textAlign = 'center';
  context.textBaseline = 'middle';
  for (const [index, { atUs, node, kind }] of (story?.steps ?? []).entries()) {
    const place = nodes.findIndex(({ id }) => id === node);
    const [x, y] = [xOf(scene, atUs), yOf(scene, place)];
    if (Number.isNaN(y) || x - (lastX.get(node) ?? -Infinity) < markWidth) continue;
    lastX.set(node, x);
    context.fillStyle = scene.colour(stepColours[kind]);
    context.fillRect(x - markWidth / 2, y + 4, markWidth, markHeight);
    context.fillStyle = scene.colour('ground');
    context.fillText(String(index + 1), x, y + 5 + markHeight / 2);
  }
  context.restore();
}
