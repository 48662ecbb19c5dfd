/**
 * The whole run in one strip: activity, faults, findings, and the visible range. Dragging moves the range, its edges
 * resize it, and a press elsewhere moves it there. For keyboards and screen readers it is a slider.
 */
import { computed, signal, type Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { keepPainted } from '../diagram/keep-painted.ts';
import { momentWords, type TimeView } from '../diagram/time-scale.ts';
import type { Explorer } from '../state/explorer.ts';
import { theme } from '../state/theme.ts';
import { activityOf } from './activity.ts';
import { paintOverview } from './paint-overview.ts';

const edgePixels = 7;

type Grip = 'whole' | 'from' | 'to';

/** The part of the range at an x coordinate; undefined outside it. */
function gripAt(x: number, width: number, { from, to }: TimeView, end: number): Grip | undefined {
  const [left, right] = [(from / end) * width, (to / end) * width];
  if (Math.abs(x - left) <= edgePixels) return 'from';
  if (Math.abs(x - right) <= edgePixels) return 'to';
  return x > left && x < right ? 'whole' : undefined;
}

export function Overview({ explorer }: { readonly explorer: Explorer }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);
  const width = useMemo(() => signal(800), []);
  useEffect(() => paintStrip(canvas.current!, explorer, width), [explorer, width]);
  const drag = useRef<{ grip: Grip; x: number; view: TimeView } | undefined>(undefined);
  const { from, to } = explorer.view.value;
  const end = explorer.endUs.value;
  const placeOf = (event: PointerEvent): number => event.clientX - canvas.current!.getBoundingClientRect().left;

  const onPointerDown = (event: PointerEvent): void => {
    const x = placeOf(event);
    const at = (x / width.value) * end;
    const grip = gripAt(x, width.value, explorer.view.value, end);
    if (grip === undefined) explorer.look({ from: at - (to - from) / 2, to: at + (to - from) / 2 });
    drag.current = { grip: grip ?? 'whole', x, view: explorer.view.value };
    canvas.current!.setPointerCapture(event.pointerId);
  };
  const onPointerMove = (event: PointerEvent): void => {
    const x = placeOf(event);
    const held = drag.current;
    if (held === undefined) {
      const grip = gripAt(x, width.value, explorer.view.value, end);
      canvas.current!.style.cursor = grip === undefined ? 'pointer' : grip === 'whole' ? 'grab' : 'ew-resize';
      return;
    }
    const by = ((x - held.x) / width.value) * end;
    const moved = {
      from: held.view.from + (held.grip === 'to' ? 0 : by),
      to: held.view.to + (held.grip === 'from' ? 0 : by),
    };
    if (moved.to > moved.from) explorer.look(moved);
  };
  const onPointerUp = (): void => {
    drag.current = undefined;
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const share = { ArrowLeft: -0.1, ArrowRight: 0.1, PageDown: 0.9, PageUp: -0.9 }[event.key];
    if (share !== undefined) explorer.pan(share);
    else if (event.key === 'Home') explorer.look({ from: 0, to: to - from });
    else if (event.key === 'End') explorer.look({ from: end - (to - from), to: end });
    else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <canvas
      ref={canvas}
      class="overview"
      tabIndex={0}
      role="slider"
      aria-label="Visible time range"
      aria-valuemin={0}
      aria-valuemax={Math.round(end / 1e3)}
      aria-valuenow={Math.round((from + to) / 2e3)}
      aria-valuetext={`${momentWords(Math.max(from, 0), 1e4)} to ${momentWords(Math.min(to, end), 1e4)}`}
      onPointerDown={onPointerDown}
      onPointerMove={onPointerMove}
      onPointerUp={onPointerUp}
      onPointerCancel={onPointerUp}
      onKeyDown={onKeyDown}
    />
  );
}

/** Paints the strip until the returned function is called. */
function paintStrip(canvas: HTMLCanvasElement, explorer: Explorer, width: Signal<number>): () => void {
  const activity = computed(() => {
    const run = explorer.run.value;
    return run === undefined ? undefined : activityOf(run, explorer.endUs.value);
  });
  const state = computed(() => ({
    width: width.value,
    view: explorer.view.value,
    end: explorer.endUs.value,
    theme: theme.value,
    activity: activity.value,
    selectedAt: explorer.selectedAt(),
    partsAtUs: explorer.difference.value?.atUs ?? undefined,
    summary: explorer.run.value?.summary,
  }));
  return keepPainted(canvas, {
    resize: (wide) => void (width.value = wide),
    watch: () => void state.value,
    paint: () => paintOverview(canvas, state.peek()),
  });
}
