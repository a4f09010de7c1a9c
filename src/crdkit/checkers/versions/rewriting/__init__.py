"""Changes objects in the text of a manifest file, so that a diff shows nothing else.

`files` finds the documents that change, and checks that kubectl would read the new text as intended. `editor` changes
one document, at the positions that `nodes` finds. `counterparts` decides which comments go with a changed field, and
`style` formats what is new like the rest.
"""
