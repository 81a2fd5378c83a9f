/** The nodes in a ring with their links and messages, and as a table with their logs. */

import type { VNode } from 'preact';
import type {
  ClusterPicture,
  Controls,
  Flight,
  NodePicture,
  RunningTimer,
} from '../../../../sim/page/protocol.js';
import { capitalized } from '../../../../sim/page/words.js';
import { lose, toggleLink } from './controls.js';
import { Panel, Table } from './parts.js';
import { look, player } from './player.js';
import { labelOf, words } from './words.js';

interface ClusterProps {
  readonly picture: ClusterPicture;
  readonly selected: number;
  readonly controls?: Controls | undefined;
}

type Point = readonly [x: number, y: number];

const RING = 128;
const TERM_COLOURS = 6;
/** With more nodes, only the links of the selected one are drawn. */
const MAX_MESHED = 9;
/** Wider columns do not fit beside a story. */
const MAX_TABLE_CHARS = 60;

export function Cluster(props: ClusterProps & { readonly hasTable?: boolean }): VNode {
  return (
    <div class="cluster">
      <Ring {...props} />
      {props.hasTable !== false && (
        <NodeTable nodes={props.picture.nodes} names={namesOfFacts(props.picture.nodes)} />
      )}
    </div>
  );
}

/** The table beside a story. It has the fields in which the nodes differ, and the other fields follow below it. */
export function NodesPanel({ picture, n }: { readonly picture: ClusterPicture; readonly n: number }): VNode {
  const { members, line } = words();
  const nodes = picture.nodes.map(withParts);
  const started = nodes.filter(({ facts }) => Object.keys(facts).length > 0);
  const [first, second] = started;
  const isSame = (name: string): boolean =>
    second !== undefined && started.every(({ facts }) => facts[name] === first?.facts[name]);
  const same = namesOfFacts(nodes).filter(isSame);
  const names = namesOfFacts(nodes).filter((name) => !isSame(name));
  const width = names
    .map((name) => Math.max(name.length, ...started.map(({ facts }) => String(facts[name]).length)))
    .reduce((sum, chars) => sum + chars, 0);
  return (
    <Panel title={`The ${members} ${n === 0 ? 'before their start' : `after ${line} ${n}`}`} kind="nodes">
      <NodeTable
        nodes={nodes}
        names={names}
        isTurned={width > MAX_TABLE_CHARS && names.length > nodes.length}
      />
      {first && same.length > 0 && (
        <p class="same">
          <span class="faint">The same on all:</span>
          {same.map((name) => (
            <span>
              <span class="faint">{name}</span>{' '}
              <Fact node={started.find(({ changed }) => changed?.includes(name)) ?? first} name={name} />
            </span>
          ))}
        </p>
      )}
    </Panel>
  );
}

/** Replaces each long fact by its parts that differ. */
function withParts({ parts = [], changed = [], ...node }: NodePicture): NodePicture {
  const facts = Object.entries(node.facts).flatMap(([name, text]) => {
    const own = parts.filter(({ of }) => of === name);
    return own.length === 0 ? [[name, text] as const] : own.map((part) => [part.path, part.text] as const);
  });
  return { ...node, changed, facts: Object.fromEntries(facts) };
}

function namesOfFacts(nodes: readonly NodePicture[]): readonly string[] {
  return [...new Set(nodes.flatMap((node) => Object.keys(node.facts)))];
}

function Fact({
  node: { facts, changed = [] },
  name,
}: {
  readonly node: NodePicture;
  readonly name: string;
}): VNode {
  const text = Object.hasOwn(facts, name) ? String(facts[name]) : '';
  return changed.includes(name) ? <mark>{text}</mark> : <span>{text}</span>;
}

/** @param isTurned gives each node a column, and each field a row. */
function NodeTable({
  nodes,
  names,
  isTurned = false,
}: {
  readonly nodes: readonly NodePicture[];
  readonly names: readonly string[];
  readonly isTurned?: boolean;
}): VNode {
  const head = [words().noun, words().hasRoles ? 'role' : 'status', ...names];
  const rows = nodes.map((node) => [
    labelOf(node.node),
    node.role,
    ...names.map((name) => <Fact node={node} name={name} />),
  ]);
  const turned = head
    .slice(1)
    .map((name, place) => [<span class="faint">{name}</span>, ...rows.map((cells) => cells[place + 1])]);
  return (
    <div class={isTurned ? 'turned' : undefined}>
      <Table
        title={capitalized(words().members)}
        head={isTurned ? [words().noun, ...nodes.map(({ node }) => labelOf(node))] : head}
        rows={isTurned ? turned : rows}
      />
      {nodes.some(({ log }) => log.length > 0) && <Logs nodes={nodes} />}
    </div>
  );
}

function Ring({ picture, selected, controls }: ClusterProps): VNode {
  const { nodes, flights, cuts } = picture;
  const { noun, hasRoles } = words();
  const radius = Math.min(40, 330 / nodes.length);
  const placeOf = (node: number): Point => {
    const angle = (2 * Math.PI * nodes.findIndex((one) => one.node === node)) / nodes.length;
    return node === 0 ? [-140, -158] : [RING * Math.sin(angle), -RING * Math.cos(angle)];
  };
  const pairs = nodes
    .flatMap(({ node: a }) => nodes.filter(({ node }) => node > a).map(({ node: b }) => [a, b] as const))
    .filter((pair) => nodes.length <= MAX_MESHED || pair.includes(selected));
  return (
    <svg class="ring" viewBox="-190 -190 380 380" role="group" aria-label={`Select a ${noun}`}>
      {/* The panels have a button for every action that a click on a link or a message offers. */}
      <g aria-hidden="true" class={controls && 'clickable'}>
        {pairs.map(([a, b]) => {
          const d = `M${placeOf(a).join()}L${placeOf(b).join()}`;
          return (
            <g class="wire" onClick={() => controls?.isCalm === false && toggleLink(picture, controls, a, b)}>
              <title>{`Link ${labelOf(a)}–${labelOf(b)}`}</title>
              <path d={d} class={cuts.some(({ from, to }) => from === a && to === b) ? 'cut' : 'whole'} />
              <path d={d} class="target" />
            </g>
          );
        })}
        <g transform={`translate(${placeOf(0).join()})`} class="clients">
          <rect x={-32} y={-14} width={64} height={28} rx={6} />
          <text y={4}>clients</text>
        </g>
        {flights.map((flight) => (
          <circle
            r={7}
            // A moving message would take a click that is meant for its link.
            pointer-events={player.isPlaying ? 'none' : undefined}
            class={`flight ${kindOf(flight)}`}
            transform={`translate(${between(placeOf(flight.from), placeOf(flight.to), flight.progress, radius).join()})`}
            onClick={() => controls && lose(flight)}
          >
            <title>{flight.isWaiting ? `still on its way: ${flight.text}` : flight.text}</title>
          </circle>
        ))}
      </g>
      {nodes.map(({ node, role, facts, caption = captionOf(facts), hasWarning }) => (
        <g
          class={hasWarning ? 'node warned' : 'node'}
          data-role={role}
          role="button"
          tabindex={0}
          aria-label={`${capitalized(noun)} ${labelOf(node)}, ${role} ${caption}`}
          aria-pressed={node === selected}
          transform={`translate(${placeOf(node).join()}) scale(${radius / 40})`}
          onClick={() => look({ node })}
          onKeyDown={(event) => {
            if (event.key !== 'Enter' && event.key !== ' ') return;
            event.preventDefault();
            look({ node });
          }}
        >
          <circle r={45} class="halo" />
          <circle r={40} class="body" />
          <text y={-11} class={hasRoles ? 'name' : undefined}>
            {labelOf(node)}{' '}
          </text>
          <text y={7}>{role.slice(0, 12)} </text>
          <text y={22}>{caption.slice(0, 11)}</text>
        </g>
      ))}
      {nodes.map(({ node, timers: [next, ...later] = [] }) => {
        const [x, y] = placeOf(node);
        return (
          next &&
          (nodes.length <= MAX_MESHED || node === selected) && (
            <text class="timer" x={x} y={y < 0 ? y - radius - 10 : y + radius + 18}>
              <title>{[next, ...later].map(timerText).join(', ')}</title>
              {timerText(next)}
              {later.length > 0 && ', …'}
            </text>
          )
        );
      })}
    </svg>
  );
}

function timerText({ name, leftMs }: RunningTimer): string {
  return leftMs === 0 ? `${name} is due` : `${name} in ${leftMs} ms`;
}

/** The caption of a node: the first name and value that describe its state, if they fit into its circle. */
function captionOf(facts: NodePicture['facts']): string {
  const text = Object.entries(facts)[0]?.join(' ') ?? '';
  return text.length <= 11 ? text : '';
}

/**
 * A point on the way from the edge of one circle to that of the other. It is offset from the link, so that the two directions do
 * not overlap.
 */
function between([x1, y1]: Point, [x2, y2]: Point, progress: number, radius: number): Point {
  const length = Math.max(1, Math.hypot(x2 - x1, y2 - y1));
  const [dx, dy] = [(x2 - x1) / length, (y2 - y1) / length];
  const way = radius + progress * (length - 2 * radius);
  return [x1 + dx * way - dy * 6, y1 + dy * way + dx * 6];
}

export function kindOf({ type, arrives, isWaiting, isUnknown, from, to }: Flight): string {
  if (isWaiting === true || isUnknown === true) return 'waiting';
  if (!arrives) return 'lost';
  if (from === 0 || to === 0) return 'client';
  return type.includes('Vote') ? 'vote' : type.startsWith('Heartbeat') ? 'beat' : 'data';
}

function Logs({ nodes }: { readonly nodes: readonly NodePicture[] }): VNode {
  const longest = Math.max(...nodes.map(({ log }) => log.length));
  const indexes = [...new Set(nodes.flatMap(({ log }) => log.map(({ index }) => index)))]
    .sort((a, b) => a - b)
    .slice(-longest);
  const cell = ({ log }: NodePicture, index: number): VNode | undefined => {
    const entry = log.find((one) => one.index === index);
    if (index < (log[0]?.index ?? 0))
      return (
        <span class="faint" title="in a snapshot, or before the shown entries">
          …
        </span>
      );
    if (entry === undefined) return undefined;
    const { term, isCommitted, about } = entry;
    const text = `term ${term}, ${isCommitted ? 'committed' : 'not known to be committed'}, ${about}`;
    return (
      <span
        role="img"
        aria-label={text}
        title={text}
        class={`entry term-${term % TERM_COLOURS} ${isCommitted ? 'committed' : ''}`}
      >
        {term}
      </span>
    );
  };
  return (
    <div class="logs">
      <Table
        title="Logs"
        head={['log', ...indexes.map(String)]}
        rows={nodes.map((node) => [node.node, ...indexes.map((index) => cell(node, index))])}
      />
      <p class="faint">Terms of entries. Filled: committed.</p>
    </div>
  );
}
