/** The name that gets a record when its owner is removed: the one that has written the record last, if that is another. */
export function heirOf({ owner, author }: { readonly owner?: string; readonly author?: string }): string | undefined {
  return author === owner ? undefined : author;
}
