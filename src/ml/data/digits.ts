/**
 * The dataset `digits`: 10,000 images of 28 × 28, generated from a seed, so that no download is needed.
 *
 * Each image is the outline of its class, bent, scaled, rotated, sheared and shifted by its own keyed
 * stream, then inked with a pen of random thickness over pixel noise. Classes are balanced and every
 * label is right. The spread is chosen so that a linear model stays below 93 % while a small
 * multi-layer perceptron passes 95 %: a run must show a difference between learning and not learning.
 */
import { cos, sin } from '../../kernel/arithmetic.ts';
import { childKey, numberedKey, seedKey, type DrawKey } from '../../kernel/draws.ts';
import { drawBetween, fillFromStream, type Stream } from '../streams.ts';
import { pixelStatistics, type DatasetSplit, type PixelDataset } from './dataset.ts';

const side = 28;
const pixelsPerImage = side * side;
const classes = 10;
export const digitsTrainSamples = 8_000;
export const digitsTestSamples = 2_000;

/** How far images of one class differ. Lengths are in pixels, angles in radians. */
const spread = {
  scale: [6.6, 9.6],
  rotation: [-0.26, 0.26],
  shear: [-0.28, 0.28],
  shift: [-2.6, 2.6],
  bend: [-0.16, 0.16],
  pointJitter: 0.35,
  penRadius: [0.55, 1.45],
  ink: [150, 255],
  noise: 56,
} as const;

/** Maps a point of the unit square to pixels: a quadratic bend, then an affine map. */
interface Placement {
  readonly xx: number;
  readonly xy: number;
  readonly yx: number;
  readonly yy: number;
  readonly shiftX: number;
  readonly shiftY: number;
  readonly bendX: number;
  readonly bendY: number;
}

function drawPlacement(stream: Stream): Placement {
  const scaleX = drawBetween(stream, ...spread.scale);
  const scaleY = drawBetween(stream, ...spread.scale);
  const angle = drawBetween(stream, ...spread.rotation);
  const shear = drawBetween(stream, ...spread.shear);
  const cosine = cos(angle);
  const sine = sin(angle);
  return {
    xx: scaleX * cosine,
    xy: scaleY * (shear * cosine - sine),
    yx: scaleX * sine,
    yy: scaleY * (shear * sine + cosine),
    shiftX: (side - 1) / 2 + drawBetween(stream, ...spread.shift),
    shiftY: (side - 1) / 2 + drawBetween(stream, ...spread.shift),
    bendX: drawBetween(stream, ...spread.bend),
    bendY: drawBetween(stream, ...spread.bend),
  };
}

/** Squared distance from each pixel to the nearest stroke; reused from image to image. */
const nearest = new Float64Array(pixelsPerImage);

/** Lowers `nearest` around the segment from (x0, y0) to (x1, y1), as far as the pen reaches. */
function traceSegment(x0: number, y0: number, x1: number, y1: number, reach: number): void {
  const dx = x1 - x0;
  const dy = y1 - y0;
  const inverseLength = 1 / Math.max(dx * dx + dy * dy, 1e-9);
  const left = Math.max(0, Math.ceil(Math.min(x0, x1) - reach));
  const right = Math.min(side - 1, Math.floor(Math.max(x0, x1) + reach));
  const top = Math.max(0, Math.ceil(Math.min(y0, y1) - reach));
  const bottom = Math.min(side - 1, Math.floor(Math.max(y0, y1) + reach));
  for (let y = top; y <= bottom; y += 1) {
    for (let x = left; x <= right; x += 1) {
      const along = Math.min(1, Math.max(0, ((x - x0) * dx + (y - y0) * dy) * inverseLength));
      const offX = x - x0 - along * dx;
      const offY = y - y0 - along * dy;
      const squared = offX * offX + offY * offY;
      const pixel = y * side + x;
      if (squared < nearest[pixel]!) nearest[pixel] = squared;
    }
  }
}

function traceGlyph(label: number, stream: Stream, reach: number): void {
  const place = drawPlacement(stream);
  nearest.fill(1e9);
  for (const stroke of glyphs[label]!) {
    let previousX = 0;
    let previousY = 0;
    for (let index = 0; index < stroke.length; index += 2) {
      const unitX = stroke[index]!;
      const unitY = stroke[index + 1]!;
      const bentX = unitX + place.bendX * (unitY * unitY - 0.4);
      const bentY = unitY + place.bendY * (unitX * unitX - 0.2);
      const x = place.shiftX + place.xx * bentX + place.xy * bentY + (stream() - 0.5) * 2 * spread.pointJitter;
      const y = place.shiftY + place.yx * bentX + place.yy * bentY + (stream() - 0.5) * 2 * spread.pointJitter;
      if (index > 0) traceSegment(previousX, previousY, x, y, reach);
      previousX = x;
      previousY = y;
    }
  }
}

/** The draws of one image: fewer than 72 for its pen and outline, and then two for each pixel. */
const uniforms = new Float64Array(72 + 2 * pixelsPerImage);

/** Draws one image over `pixels`, which has 784 bytes. */
function drawImage(label: number, key: DrawKey, pixels: Uint8Array): void {
  fillFromStream(key, uniforms);
  let used = 0;
  const stream: Stream = () => uniforms[used++]!;
  const penRadius = drawBetween(stream, ...spread.penRadius);
  const ink = drawBetween(stream, ...spread.ink);
  const edge = penRadius + 0.5; // the ink fades over one pixel around the pen's radius
  traceGlyph(label, stream, edge);
  inkPixels(ink, edge, new Float64Array(uniforms.buffer, used * 8, 2 * pixelsPerImage), pixels);
}

function inkPixels(ink: number, edge: number, noise: Float64Array, pixels: Uint8Array): void {
  for (let pixel = 0; pixel < pixelsPerImage; pixel += 1) {
    const squared = nearest[pixel]!;
    const cover = squared < edge * edge ? Math.min(1, edge - Math.sqrt(squared)) : 0;
    const value = ink * cover + spread.noise * (noise[2 * pixel]! + noise[2 * pixel + 1]! - 1);
    // Rounds and raises to 0 without a branch, which noise would make unpredictable.
    const rounded = (value + 0.5) | 0;
    pixels[pixel] = Math.min(255, rounded & ~(rounded >> 31));
  }
}

/** `count` images whose labels run 0, 1, … 9, 0, 1, …: any ten in a row hold every class once. */
function drawImages(key: DrawKey, count: number): { labels: Uint8Array; pixels: Uint8Array } {
  const labels = new Uint8Array(count);
  const pixels = new Uint8Array(count * pixelsPerImage);
  for (let index = 0; index < count; index += 1) {
    labels[index] = index % classes;
    const image = pixels.subarray(index * pixelsPerImage, (index + 1) * pixelsPerImage);
    drawImage(index % classes, numberedKey(key, index), image);
  }
  return { labels, pixels };
}

/** Draws the whole dataset of a seed. The same seed gives the same bytes on every engine. */
export function drawDigits(
  seed: number,
  trainSamples = digitsTrainSamples,
  testSamples = digitsTestSamples,
): DatasetSplit<PixelDataset> {
  const key = childKey(seedKey(seed, 0), 'digits');
  const train = drawImages(childKey(key, 'train'), trainSamples);
  const test = drawImages(childKey(key, 'test'), testSamples);
  const shape = { channels: 1, height: side, width: side, classes, ...pixelStatistics(train.pixels) };
  return { train: { ...shape, ...train }, test: { ...shape, ...test } };
}

// The outlines of the ten digits as strokes: what `digits` draws before any jitter.
//
// A stroke is a polyline in a square from −1 to 1, x to the right and y down. Curves are cut into
// chords once, with the kernel's own sine and cosine, so every engine gets the same points. The
// shapes are this project's own.

/** x0, y0, x1, y1, … */
export type Stroke = readonly number[];

const radiansPerDegree = 0.017453292519943295;

/** Points of an elliptic arc; angles in degrees, 0 to the right, growing clockwise because y is down. */
function arc(centerX: number, centerY: number, radiusX: number, radiusY: number, from: number, to: number): number[] {
  const chords = Math.max(2, Math.ceil(Math.abs(to - from) / 30));
  const points: number[] = [];
  for (let index = 0; index <= chords; index += 1) {
    const angle = (from + ((to - from) * index) / chords) * radiansPerDegree;
    points.push(centerX + radiusX * cos(angle), centerY + radiusY * sin(angle));
  }
  return points;
}

/** Strokes of each digit, at the index of its class. */
export const glyphs: readonly (readonly Stroke[])[] = [
  [arc(0, 0, 0.6, 0.92, 0, 360)],
  [[-0.3, -0.55, 0.08, -0.92, 0.08, 0.92]],
  [[...arc(0, -0.42, 0.55, 0.5, 190, 390), -0.58, 0.9, 0.62, 0.9]],
  [[...arc(-0.02, -0.46, 0.5, 0.46, 205, 450), ...arc(-0.02, 0.44, 0.58, 0.48, 270, 515)]],
  [
    [0.2, -0.92, -0.62, 0.3, 0.66, 0.3],
    [0.3, -0.3, 0.3, 0.92],
  ],
  [[0.52, -0.9, -0.42, -0.9, -0.48, -0.12, ...arc(-0.02, 0.34, 0.58, 0.56, 235, 510)]],
  [[0.42, -0.9, ...arc(0.05, 0.38, 0.6, 0.95, 245, 180), ...arc(0, 0.42, 0.55, 0.5, 180, 540)]],
  [[-0.58, -0.88, 0.6, -0.88, -0.12, 0.92]],
  [arc(0, -0.46, 0.46, 0.46, 90, 450), arc(0, 0.46, 0.56, 0.46, 270, 630)],
  [[...arc(0, -0.42, 0.54, 0.5, 0, 360), 0.5, 0.2, 0.3, 0.92]],
];
