image: example.com/shirt-operator
port: 9443
# The colors that are in stock.
colors: [blue, green]
