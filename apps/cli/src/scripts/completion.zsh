_dister() {
  local -a found=(${(f)"$(dister completion zsh --line "${words[1,CURRENT-1]} $QIPREFIX$PREFIX" 2>/dev/null)"})
  (( $#found )) || { _files; return }
  compadd -- ${found:#*/}
  compadd -S '' -- ${(M)found:#*/}
}
compdef _dister dister
