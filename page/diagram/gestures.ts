/**
 * Turns wheel, drag and pinch gestures into zooming, panning and scrolling. The wheel zooms around the pointer; with
 * Shift, or sideways, it pans; over the names, or with Alt, it scrolls the rows. A drag pans in both directions, two
 * fingers zoom, and a press without movement is a click.
 */

export interface Gestures {
  /** Zooms by a factor about an x coordinate, in pixels of the element. */
  zoom(factor: number, x: number): void;
  /** Moves the picture by a number of pixels. */
  pan(dx: number, dy: number): void;
  click(x: number, y: number): void;
  hover(x: number, y: number): void;
  leave(): void;
  /** Whether an x coordinate belongs to the names. */
  isName(x: number): boolean;
}

const dragFrom = 4;
/** Pixels per line, for a wheel that reports lines. */
const linePixels = 18;

/** Listens until the returned function is called. */
export function listenToGestures(element: HTMLElement, gestures: Gestures): () => void {
  const ending = new AbortController();
  const options = { signal: ending.signal };
  const fingers = new Map<number, { x: number; y: number }>();
  let moved = 0;
  const placeOf = (event: MouseEvent): { x: number; y: number } => {
    const { left, top } = element.getBoundingClientRect();
    return { x: event.clientX - left, y: event.clientY - top };
  };
  const onWheel = (event: WheelEvent): void => {
    event.preventDefault();
    const unit = event.deltaMode === WheelEvent.DOM_DELTA_LINE ? linePixels : 1;
    const [dx, dy] = [event.deltaX * unit, event.deltaY * unit];
    const { x } = placeOf(event);
    if (event.ctrlKey) gestures.zoom(Math.exp(dy / 100), x);
    else if (event.shiftKey) gestures.pan(-(dx + dy), 0);
    else if (event.altKey || gestures.isName(x)) gestures.pan(0, -dy);
    else if (Math.abs(dx) > Math.abs(dy)) gestures.pan(-dx, 0);
    else gestures.zoom(Math.exp(dy / 400), x);
  };
  const onDown = (event: PointerEvent): void => {
    if (event.button !== 0) return;
    if (fingers.size === 0) moved = 0;
    fingers.set(event.pointerId, placeOf(event));
    element.setPointerCapture(event.pointerId);
  };
  const onMove = (event: PointerEvent): void => {
    const now = placeOf(event);
    const before = fingers.get(event.pointerId);
    if (before === undefined) {
      gestures.hover(now.x, now.y);
      return;
    }
    moved += Math.hypot(now.x - before.x, now.y - before.y);
    const other = [...fingers].find(([id]) => id !== event.pointerId)?.[1];
    fingers.set(event.pointerId, now);
    if (other !== undefined) {
      const [wide, wider] = [Math.abs(before.x - other.x), Math.abs(now.x - other.x)].map((width) =>
        Math.max(width, 12),
      );
      gestures.zoom(wide! / wider!, (now.x + other.x) / 2);
    } else if (moved >= dragFrom) {
      gestures.leave();
      gestures.pan(now.x - before.x, now.y - before.y);
    }
  };
  const onUp = (event: PointerEvent): void => {
    if (!fingers.delete(event.pointerId) || moved >= dragFrom || event.type === 'pointercancel') return;
    const { x, y } = placeOf(event);
    gestures.click(x, y);
  };
  element.addEventListener('wheel', onWheel, { passive: false, ...options });
  element.addEventListener('pointerdown', onDown, options);
  element.addEventListener('pointermove', onMove, options);
  element.addEventListener('pointerup', onUp, options);
  element.addEventListener('pointercancel', onUp, options);
  element.addEventListener('pointerleave', () => gestures.leave(), options);
  return () => ending.abort();
}
