/** Paints the whole diagram, from back to front. */
import { none } from '../trace/trace-window.ts';
import { paintGrid, paintHead, paintMoments } from './paint-axis.ts';
import { paintEvents } from './paint-events.ts';
import { paintFaultBands, paintFaultMarks } from './paint-faults.ts';
import { paintLives, paintNames, paintScrollBar } from './paint-lives.ts';
import { paintChain, paintCone, paintRing } from './paint-selection.ts';
import { paintSpans } from './paint-spans.ts';
import { paintStory } from './paint-story.ts';
import type { Scene } from './scene.ts';

/** Paints a scene; `scratch` is an offscreen canvas. Returns a note on what was omitted. */
export function paintScene(context: CanvasRenderingContext2D, scene: Scene, scratch: OffscreenCanvas): string {
  const { frame, selection, hovered } = scene;
  context.fillStyle = scene.colour('ground');
  context.fillRect(0, 0, frame.width, frame.height);
  paintGrid(context, scene);
  if (selection !== undefined) paintCone(context, scene, selection);
  paintFaultBands(context, scene);
  paintLives(context, scene);
  const leftOut = paintEvents(context, scene, scratch);
  paintSpans(context, scene);
  paintFaultMarks(context, scene);
  paintMoments(context, scene);
  paintStory(context, scene);
  if (selection !== undefined) paintChain(context, scene, selection);
  if (hovered !== none) paintRing(context, scene, hovered, 'quiet');
  paintNames(context, scene);
  paintScrollBar(context, scene);
  paintHead(context, scene);
  return leftOut;
}
