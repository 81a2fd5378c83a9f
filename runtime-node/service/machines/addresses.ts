/**
 * Where a replicated node looks for the other members. `--peers` comes first, so that a cluster can move. While a member does not
 * answer there, the node also tries its address in the roster, and the one in its last hello.
 */

import { nodeId, type NodeId } from '../../../core/machine/units.js';
import { MAX_NODE } from '../../../core/replicated/limits.js';
import { NO_ADDRESS, type RosterMember } from '../../../core/replicated/roster.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import { formatAddress, parseAddress, type Address } from '../../adapter/support/address.js';
import type { Hello } from '../../adapter/transport/hello.js';
import type { ProcessOptions } from './process-options.js';

export interface AddressBook {
  /** Call it after each turn. */
  watch(state: Pick<ReplicatedState, 'replica'>): void;
  /** Call it every `LOOK_EVERY_MS`. */
  look(): void;
  /** The members that have an address only in `--peers`, as after a restore or a first start on port 0. */
  unlisted(): readonly RosterMember[];
}

/** The part of `Transport` that is needed here. */
export interface PeerTransport {
  setPeers(peers: ReadonlyMap<NodeId, Address>): void;
  helloOf(peer: NodeId): Hello | undefined;
  followHellos(listener: (hello: Hello) => void): void;
}

export const LOOK_EVERY_MS: number = 1_000;
const LOOKS_PER_ADDRESS = 4;

/** The address of a member for the roster. Port 0 is another port at each start, so the roster waits for a start with a fixed one. */
export function rosterAddress(address: Address): string {
  return address.port === 0 ? NO_ADDRESS : formatAddress(address);
}

export function createAddressBook(
  { node: self, peers, log }: Pick<ProcessOptions, 'node' | 'peers' | 'log'>,
  transport: PeerTransport,
): AddressBook {
  const flags = new Map([...peers].map(([node, address]) => [node, rosterAddress(address)]));
  let roster: readonly RosterMember[] = [...flags].map(([node, address]) => ({
    node,
    address,
    role: 'voter',
  }));
  const advertised = new Map<number, string>();
  /** By member of the roster. */
  let searches = new Map<number, Search>();

  function candidatesOf({ node, address }: RosterMember): readonly string[] {
    // A copy of a cluster that runs elsewhere must not call the original.
    const hasMoved = roster.some((own) => own.node === self && own.address !== flags.get(self));
    const listed = hasMoved && flags.has(node) ? undefined : address;
    const all = new Set([flags.get(node), listed, advertised.get(node)]);
    return [...all].filter((each): each is string => each !== undefined && each !== NO_ADDRESS);
  }

  function renewSearches(): void {
    searches = new Map(
      roster.map((member) => {
        const search = searches.get(member.node) ?? { address: NO_ADDRESS, silentLooks: 0 };
        const candidates = candidatesOf(member);
        if (!candidates.includes(search.address)) search.address = candidates[0] ?? NO_ADDRESS;
        return [member.node, search];
      }),
    );
  }

  function tellTransport(): void {
    const wanted = new Map<NodeId, Address>();
    for (const [node, { address }] of searches) {
      const parsed = parseAddress(address);
      if (parsed !== undefined) wanted.set(nodeId(node), parsed);
    }
    transport.setPeers(wanted);
  }

  function lookFor(member: RosterMember, search: Search): void {
    const { node } = member;
    const candidates = candidatesOf(member);
    if (transport.helloOf(nodeId(node)) !== undefined) {
      if (search.silentLooks > 0 && search.address !== candidates[0])
        log.warn(
          { event: 'member-moved', peer: node },
          `node ${node} answers at ${search.address}, and not at ${candidates[0]}: ${flags.has(node) ? 'correct --peers' : 'remove it, and add it at its new address'}`,
        );
      search.silentLooks = 0;
      return;
    }
    search.silentLooks += 1;
    if (search.silentLooks % LOOKS_PER_ADDRESS !== 0) return;
    search.address = candidates[(candidates.indexOf(search.address) + 1) % candidates.length] ?? NO_ADDRESS;
    tellTransport();
  }

  renewSearches();
  transport.followHellos(({ node, address }) => {
    if (node <= MAX_NODE && parseAddress(address) !== undefined) advertised.set(node, address);
  });
  return {
    watch({ replica }) {
      if (replica === undefined || replica.roster === roster) return;
      roster = replica.roster;
      renewSearches();
      tellTransport();
    },
    look() {
      for (const member of roster)
        if (member.node !== self) lookFor(member, searches.get(member.node) as Search);
    },
    unlisted: () =>
      roster.flatMap((member) => {
        const address = flags.get(member.node) ?? NO_ADDRESS;
        return member.address === NO_ADDRESS && member.role !== 'leaving' && address !== NO_ADDRESS
          ? { ...member, address }
          : [];
      }),
  };
}

interface Search {
  address: string;
  silentLooks: number;
}
