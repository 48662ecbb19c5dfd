/**
 * A role's statechart as nested boxes (Harel 1987). Active states are highlighted, and those just exited are outlined.
 */
import type { JSX } from 'preact';
import type { Chart, NodeState } from '../../src/explorer/api.ts';

type State = Chart['states'][number];
type Transition = Chart['transitions'][number];

interface ChartViewProps {
  readonly chart: Chart;
  readonly before: NodeState | null;
  readonly after: NodeState | null;
}

interface Highlights {
  readonly active: ReadonlySet<string>;
  readonly left: ReadonlySet<string>;
  readonly childrenOf: ReadonlyMap<string | null, readonly State[]>;
}

export function ChartView({ chart, before, after }: ChartViewProps): JSX.Element {
  const active = new Set((after ?? before)?.active);
  const left = new Set(before?.active.filter((id) => !active.has(id)));
  const childrenOf = Map.groupBy(chart.states, ({ parent }) => parent);
  const highlights = { active, left, childrenOf };
  const root = childrenOf.get(null)?.[0];
  const leaving = chart.transitions.filter(({ from }) => active.has(from));
  return (
    <section class="chart">
      <h3>Statechart of {chart.role}</h3>
      <div class="boxes">
        {(childrenOf.get(root?.id ?? null) ?? []).map((state) => (
          <StateBox key={state.id} state={state} highlights={highlights} />
        ))}
      </div>
      {leaving.length === 0 ? null : (
        <details class="ways">
          <summary>
            {leaving.length === 1 ? '1 transition' : `${leaving.length} transitions`} from the active states
          </summary>
          <table>
            <tbody>
              {leaving.map((transition, index) => (
                <TransitionRow key={index} transition={transition} states={chart.states} />
              ))}
            </tbody>
          </table>
        </details>
      )}
    </section>
  );
}

function StateBox({ state, highlights }: { readonly state: State; readonly highlights: Highlights }): JSX.Element {
  const children = highlights.childrenOf.get(state.id) ?? [];
  const isActive = highlights.active.has(state.id);
  const isLeft = highlights.left.has(state.id);
  const names = ['box', state.type, isActive ? 'active' : '', isLeft ? 'left' : '', children.length > 0 ? 'outer' : ''];
  const words = isActive ? `${state.key}, active` : isLeft ? `${state.key}, just left` : undefined;
  return (
    <div
      class={names.filter((name) => name !== '').join(' ')}
      aria-label={words}
      aria-current={isActive ? 'true' : undefined}
    >
      <span class="name">{state.key}</span>
      {children.length === 0 ? null : (
        <div class="boxes">
          {children.map((child) => (
            <StateBox key={child.id} state={child} highlights={highlights} />
          ))}
        </div>
      )}
    </div>
  );
}

function TransitionRow({
  transition,
  states,
}: {
  readonly transition: Transition;
  readonly states: readonly State[];
}): JSX.Element {
  const { event, guard, targets } = transition;
  const keyOf = (id: string): string => states.find((state) => state.id === id)?.key ?? id;
  return (
    <tr>
      <td>
        {event === '' ? 'at once' : event}
        {guard === null ? null : <span class="quiet"> if {guard}</span>}
      </td>
      <td>{targets.length === 0 ? <span class="quiet">stays</span> : `→ ${targets.map(keyOf).join(', ')}`}</td>
    </tr>
  );
}
