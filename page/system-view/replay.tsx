/** The replay of a system's view: texts and a map as they were at one moment, and the controls that move it. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ShownReplay } from '../../src/explorer/view-api.ts';
import type { RunOnPage } from '../state/run-on-page.ts';
import { PartHead, secondsText, type Links } from './cells.tsx';
import { usePlayhead } from './playhead.ts';

type Text = ShownReplay['texts']['items'][number];

const speeds = [0.1, 0.25, 1, 4, 16];
const placeLabelsMax = 16;

interface ReplayProps {
  readonly replay: ShownReplay;
  readonly run: RunOnPage;
  /** The time of the selected event, to which the replay moves. */
  readonly selectedUs: number | undefined;
  readonly links: Links;
  readonly move: (parameter: string, from: number) => void;
}

export function Replay({ replay: { texts, map }, run, selectedUs, links, move }: ReplayProps): JSX.Element {
  // Of a run in progress, the summary may know a later time than this answer does.
  const endUs = run.hasEnded ? run.summary.endUs : lastChangeUs({ texts, map });
  const { nowUs, speed, play, stopAt } = usePlayhead(endUs, !run.hasEnded);
  const [chosen, choose] = useState(1);
  useEffect(() => {
    if (selectedUs !== undefined) stopAt(selectedUs);
  }, [selectedUs]);
  const changeSpeed = (wanted: number): void => {
    choose(wanted);
    if (speed !== undefined) play(wanted);
  };
  return (
    <div class="replay">
      <div class="player" role="group" aria-label="Replay">
        <button type="button" class="strong" onClick={() => (speed === undefined ? play(chosen) : stopAt(nowUs))}>
          {speed === undefined ? 'Play' : 'Pause'}
        </button>
        <input
          type="range"
          aria-label="Time of the replay"
          aria-valuetext={secondsText(nowUs)}
          min={0}
          max={1_000}
          value={(1_000 * nowUs) / (endUs || 1)}
          onInput={({ currentTarget }) => stopAt((currentTarget.valueAsNumber * endUs) / 1_000)}
        />
        <span class="number">{secondsText(nowUs)}</span>
        <select
          aria-label="Speed"
          value={chosen}
          onChange={({ currentTarget }) => changeSpeed(Number(currentTarget.value))}
        >
          {speeds.map((one) => (
            <option key={one} value={one}>
              {one} ×
            </option>
          ))}
        </select>
      </div>
      <section aria-label={texts.title}>
        <PartHead part={texts} last={texts.total - texts.step} move={(from) => move('text', from)} />
        {texts.total === 0 ? <p class="quiet">There are none.</p> : null}
        <div class="texts">
          {texts.items.map((text) => (
            <Growing key={text.title} text={text} nowUs={nowUs} links={links} />
          ))}
        </div>
      </section>
      <section aria-label={map.title}>
        <PartHead part={map} last={map.total - map.step} move={(from) => move('row', from)} />
        <BarMap map={map} nowUs={nowUs} />
      </section>
    </div>
  );
}

function lastChangeUs({ texts, map }: ShownReplay): number {
  const ofTexts = texts.items.flatMap(({ states, pieces }) => [states, pieces]);
  const changes = [...ofTexts, ...map.rows.flatMap(({ values }) => values)].map((list) => list.at(-1)?.at ?? 0);
  const ofBars = map.rows.flatMap(({ bars }) => bars.map(({ at, untilUs }) => untilUs ?? at));
  return [...changes, ...ofBars].reduce((latest, at) => Math.max(latest, at), 0);
}

function Value({ changes, nowUs }: { readonly changes: Text['states']; readonly nowUs: number }): JSX.Element | null {
  const change = changes.findLast(({ at }) => at <= nowUs);
  if (change === undefined) return null;
  const { text, tone, share } = change;
  const gauge =
    share === undefined ? null : (
      <i class="gauge">
        <i style={{ width: `${100 * share}%` }} />
      </i>
    );
  return (
    <span class={tone}>
      {gauge}
      {text}
    </span>
  );
}

/** Pieces that are still to come keep their room, so that nothing below them moves. */
function Growing({
  text,
  nowUs,
  links,
}: {
  readonly text: Text;
  readonly nowUs: number;
  readonly links: Links;
}): JSX.Element {
  const { title, given, states, pieces } = text;
  const count = pieces.findLastIndex(({ at }) => at <= nowUs) + 1;
  return (
    <article aria-label={title} class={(states[0]?.at ?? 0) > nowUs ? 'unborn' : undefined}>
      <header>
        <b>{title}</b>
        <Value changes={states} nowUs={nowUs} />
      </header>
      <p dir="auto">
        <span class="given quiet">{given}</span>
        {pieces.slice(0, count).map(({ at, event, text: piece, note }, index) => (
          <span
            key={index}
            class={note === undefined ? 'piece' : 'piece marked'}
            onClick={() => links.toEvent(event, at)}
            title={note === undefined ? secondsText(at) : `${secondsText(at)}: ${note}`}
          >
            {piece}
          </span>
        ))}
        <span class="unborn">
          {pieces
            .slice(count)
            .map((piece) => piece.text)
            .join('')}
        </span>
      </p>
    </article>
  );
}

function BarMap({
  map: { places, columns, rows },
  nowUs,
}: {
  readonly map: ShownReplay['map'];
  readonly nowUs: number;
}): JSX.Element {
  const grid = { gridTemplateColumns: `repeat(${places.length}, minmax(0, 1fr))` };
  const every = Math.ceil(places.length / placeLabelsMax);
  const labels = places.map((place, index) => (index % every === 0 || index === places.length - 1 ? place : ''));
  return (
    <table class="bar-map">
      <thead>
        <tr>
          <td />
          <th scope="col">
            <div class="places" style={grid}>
              {labels.map((label, index) => (
                <div key={index}>{label}</div>
              ))}
            </div>
          </th>
          {columns.map((column) => (
            <th key={column} scope="col">
              {column}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(({ name, bars, values }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td>
              <div class="places" style={grid}>
                {bars
                  .filter(({ at, untilUs }) => at <= nowUs && nowUs < (untilUs ?? Infinity))
                  .map(({ from, to, text, tone, isSolid }) => {
                    const label = `${text} ${places[from]}${to - from > 1 ? ` to ${places[to - 1]}` : ''}`;
                    return (
                      <div
                        key={label}
                        class={`bar ${tone}${isSolid ? ' solid' : ''}`}
                        style={{ gridColumn: `${from + 1} / ${to + 1}` }}
                        role="img"
                        aria-label={label}
                        title={label}
                      >
                        <b>{text}</b>
                      </div>
                    );
                  })}
              </div>
            </td>
            {values.map((changes, index) => (
              <td key={index}>
                <Value changes={changes} nowUs={nowUs} />
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
