/** A node of the tree. Its prefix is the labels from the root down to it. */
interface Branch<Value> {
  label: string;
  value: Value | undefined;
  /** The child nodes, by the first character code of their labels. */
  children: Map<number, Branch<Value>>;
}

/**
 * Values by prefix, in a radix tree. The time to find all prefixes of a text depends on the text's length,
 * and not on the number of prefixes. The tree has at most two nodes for each prefix.
 */
export class PrefixMap<Value> {
  private readonly root = newBranch<Value>('');

  get(prefix: string): Value | undefined {
    return this.pathTo(prefix)?.at(-1)?.value;
  }

  set(prefix: string, value: Value): void {
    let branch = this.root;
    for (let at = 0; at < prefix.length; at += branch.label.length) {
      const first = prefix.charCodeAt(at);
      const child = branch.children.get(first) ?? newBranch<Value>(prefix.slice(at));
      branch.children.set(first, child);
      let shared = 1;
      while (shared < child.label.length && child.label[shared] === prefix[at + shared]) shared++;
      if (shared < child.label.length) split(child, shared);
      branch = child;
    }
    branch.value = value;
  }

  delete(prefix: string): void {
    const [parent, branch] = this.pathTo(prefix)?.slice(-2) ?? [];
    if (parent === undefined) return;
    (branch ?? parent).value = undefined;
    if (branch === undefined) return;
    if (branch.children.size > 0) joinWithOnlyChild(branch);
    else {
      parent.children.delete(branch.label.charCodeAt(0));
      if (parent !== this.root) joinWithOnlyChild(parent);
    }
  }

  /** Visits the value of each prefix that a text begins with, the shortest first. */
  forPrefixesOf(text: string, visit: (value: Value) => void): void {
    let branch: Branch<Value> | undefined = this.root;
    for (let at = 0; branch !== undefined; branch = childAlong(branch, text, at)) {
      at += branch.label.length;
      if (branch.value !== undefined) visit(branch.value);
    }
  }

  /** The nodes from the root to that of a prefix; null if it has no node. */
  private pathTo(prefix: string): Branch<Value>[] | null {
    const path: Branch<Value>[] = [];
    let at = 0;
    let branch: Branch<Value> | undefined = this.root;
    for (; branch !== undefined; branch = childAlong(branch, prefix, at)) {
      at += branch.label.length;
      path.push(branch);
    }
    return at === prefix.length ? path : null;
  }
}

function newBranch<Value>(label: string): Branch<Value> {
  return { label, value: undefined, children: new Map() };
}

/** The child whose whole label occurs in `text` at the offset `at`. */
function childAlong<Value>(branch: Branch<Value>, text: string, at: number): Branch<Value> | undefined {
  const child = at < text.length ? branch.children.get(text.charCodeAt(at)) : undefined;
  return child !== undefined && text.startsWith(child.label, at) ? child : undefined;
}

/**
 * Shortens the label of a node. A new child gets the rest of the label, and the node's value and children.
 */
function split<Value>(branch: Branch<Value>, length: number): void {
  const rest = { ...branch, label: branch.label.slice(length) };
  branch.label = branch.label.slice(0, length);
  branch.value = undefined;
  branch.children = new Map([[rest.label.charCodeAt(0), rest]]);
}

/** Undoes {@link split}, if the node has no value and one child. */
function joinWithOnlyChild<Value>(branch: Branch<Value>): void {
  const [child] = branch.children.values();
  if (child === undefined || branch.children.size > 1 || branch.value !== undefined) return;
  Object.assign(branch, child, { label: branch.label + child.label });
}
